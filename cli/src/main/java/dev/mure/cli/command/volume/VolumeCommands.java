package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CancelVolumeMoveRequest;
import dev.mure.v1.CancelVolumeMoveResponse;
import dev.mure.v1.ReleaseVolumeRequest;
import dev.mure.v1.ReleaseVolumeResponse;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code volume} command group. */
public final class VolumeCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage volumes: list, move, back up, verify, restore and remove them.";
    }

    @Override
    public List<String> verbs() {
        return List.of("backup", "backups", "cancel", "inspect", "ls", "move", "release", "restore", "rm", "update",
                "verify");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "backup" -> new VolumeBackUp();
            case "backups" -> new SnapshotList();
            case "cancel" -> new VolumeCancel();
            case "inspect" -> new VolumeInspect();
            case "ls", "list" -> new VolumeList();
            case "move" -> new VolumeMoveCommand();
            case "release" -> new VolumeRelease();
            case "restore" -> new VolumeRestoreCommand();
            case "rm", "remove" -> new VolumeRemove();
            case "update" -> new VolumeUpdate();
            case "verify" -> new VolumeVerify();
            default -> null;
        };
    }

    /** {@code mure volume cancel}. */
    private static final class VolumeCancel implements Command {

        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("VOLUME", "Cancel the move, restore, backup or verification of a volume.", "",
                    "The data stays where it was, and tasks that were stopped start there again."
                            + " The backup policy stays.")
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String volume = invocation.flags().onlyArgument("VOLUME");
            invocation.client().call(
                    CancelVolumeMoveRequest.newBuilder().setRequest(invocation.newRequestId(0)).setName(volume).build(),
                    CancelVolumeMoveResponse.getDefaultInstance());
            invocation.out().append(volume).append('\n');
            return ExitCode.OK;
        }
    }

    /** {@code mure volume release}. */
    private static final class VolumeRelease implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs
                    .command("[OPTIONS] VOLUME [VOLUME...]",
                            "Let tasks that wait for a volume start with an empty one elsewhere.",
                            "",
                            "Tasks wait while the node with their data is down or drained."
                                    + " The data stays on that node.")
                    .value("--service", "SERVICE",
                            "Instead, let the next change of this global service or job leave the data behind. VOLUME may then be the path of a directory.")
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String service = Objects.requireNonNullElse(invocation.flags().value("--service"), "");
            return EachArgument.run(invocation, "VOLUME", volume -> {
                invocation.client().call(ReleaseVolumeRequest.newBuilder().setRequest(invocation.newRequestId(0))
                        .setName(volume).setService(service).build(), ReleaseVolumeResponse.getDefaultInstance());
                invocation.out().append(volume).append('\n');
            });
        }
    }
}
