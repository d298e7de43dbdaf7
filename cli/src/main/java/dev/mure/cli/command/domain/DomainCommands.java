package dev.mure.cli.command.domain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code domain} command group. */
public final class DomainCommands implements CommandGroup {

    @Override
    public String description() {
        return "Show and move the domains of services, and manage their certificates.";
    }

    @Override
    public List<String> verbs() {
        return List.of("ca", "ls", "move", "renew", "settings");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "ca" -> new DomainCa();
            case "ls", "list" -> new DomainList();
            case "move" -> new DomainMove();
            case "renew" -> new DomainRenew();
            case "settings" -> new DomainSettingsShow();
            default -> null;
        };
    }
}
