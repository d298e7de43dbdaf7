package dev.mure.cli.command.swarm;

import dev.mure.backup.PassphrasePrompt;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code swarm} command group. */
public final class SwarmCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage the swarm: managers, join tokens, certificates and backups.";
    }

    @Override
    public List<String> verbs() {
        return List.of("accept-loss", "backup", "ca", "client-certificate", "init", "join", "join-token", "leave",
                "status", "unlock",
                "unlock-key",
                "update");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "accept-loss" -> new SwarmAcceptLoss();
            case "backup" -> new SwarmBackup(PassphrasePrompt.ON_TERMINAL, new SecureRandom());
            case "ca" -> new SwarmCa();
            case "client-certificate" -> new SwarmClientCertificate();
            case "init" -> new SwarmInit(NodeServices.ofThisHost());
            case "join" -> new SwarmJoin(NodeServices.ofThisHost());
            case "join-token" -> new SwarmJoinToken(NodeServices.ofThisHost());
            case "leave" -> new SwarmLeave(NodeServices.ofThisHost());
            case "status" -> new SwarmStatus();
            case "unlock" -> new SwarmUnlock();
            case "unlock-key" -> new SwarmUnlockKey();
            case "update" -> new SwarmUpdate();
            default -> null;
        };
    }
}
