package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.v1.CertificateRole;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code node} command group. */
public final class NodeCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage nodes: list, drain, promote, demote and remove them.";
    }

    @Override
    public List<String> verbs() {
        return List.of("demote", "inspect", "ls", "promote", "ps", "rm", "update");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "demote" -> new RoleChange(CertificateRole.CERTIFICATE_ROLE_WORKER);
            case "promote" -> new RoleChange(CertificateRole.CERTIFICATE_ROLE_MANAGER);
            case "inspect" -> new NodeInspect();
            case "ls", "list" -> new NodeList();
            case "ps" -> new NodeTasks();
            case "rm", "remove" -> new NodeRemove();
            case "update" -> new NodeUpdate();
            default -> null;
        };
    }
}
