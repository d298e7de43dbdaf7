package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RemoveNodeResponse;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.VolumeGone;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure node rm}. Continues with the remaining nodes if one cannot be removed. */
final class NodeRemove implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NODE [NODE...]", "Remove one or more nodes from the cluster.", "",
                "The node must be down, and a manager must be unreachable or have left. A removed node can't"
                        + " rejoin: to reuse the machine, join it as a new node with an empty data directory.")
                .aliases("remove")
                .flag("-f", "--force", "Remove a node even if it is not down; its tasks count as lost.")
                .flag("--release-volumes",
                        "Let tasks with data on the node start elsewhere with empty volumes; otherwise they wait"
                                + " for 'mure volume restore' or 'mure volume release'.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> errors = new ArrayList<>();
        for (String node : flags.requireArguments("NODE")) {
            try {
                boolean release = flags.isSet("--release-volumes");
                RemoveNodeResponse removed = invocation.client()
                        .call(RemoveNodeRequest.newBuilder().setRequest(invocation.newRequestId(0))
                                .setNode(node).setForce(flags.isSet("--force")).setReleaseVolumes(release).build(),
                                RemoveNodeResponse.getDefaultInstance());
                invocation.out().append(node).append('\n');
                for (VolumeGone volume : removed.getVolumesList()) {
                    invocation.err().append("mure: ")
                            .append(describeLostVolume(volume, removed.getVolumesList(), node, release)).append('\n');
                }
                for (String volume : removed.getLostBackupsList()) {
                    invocation.err().append("mure: the backups of volume " + volume + " on " + node
                            + " were lost with it; 'mure volume ls' shows its newest backup\n");
                }
                for (SoleCopy copy : removed.getLostList()) {
                    if (copy.getKind() != SoleCopy.Kind.VOLUME && copy.getKind() != SoleCopy.Kind.BACKUPS) {
                        invocation.err().append("mure: " + copy.getDescription() + " was lost with " + node + '\n');
                    }
                }
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND && e.code() != Code.FAILED_PRECONDITION) {
                    throw e;
                }
                errors.add(e.code() == Code.NOT_FOUND ? "no such node: " + node : e.getMessage());
            }
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Returns the backed-up volumes that a chain of tasks ties to this one, because they are restored together. */
    private static List<String> restoredWith(VolumeGone volume, List<VolumeGone> all) {
        List<VolumeGone> tied = new ArrayList<>(List.of(volume));
        for (int i = 0; i < tied.size(); i++) {
            List<String> users = tied.get(i).getUsersList();
            tied.addAll(all.stream().filter(other -> other.getBackedUp() && !tied.contains(other)
                    && !Collections.disjoint(users, other.getUsersList())).toList());
        }
        return tied.stream().map(VolumeGone::getName).sorted().toList();
    }

    /**
     * Describes a volume lost with the node, for example {@code volume dbdata went with n2, with the data of db.1; …}.
     */
    private static String describeLostVolume(VolumeGone volume, List<VolumeGone> all, String node, boolean release) {
        String message = "volume " + volume.getName() + " was lost with " + node;
        if (release && volume.getUsersCount() > 0 && (volume.getBackedUp() || !volume.getOutdatedNode().isEmpty())) {
            message += ", and " + String.join(", ", volume.getUsersList()) + " may start with an empty one";
        }
        if (volume.getBackedUp()) {
            return message + "; 'mure volume restore " + String.join(" ", restoredWith(volume, all))
                    + "' restores its newest backup";
        }
        if (!volume.getOutdatedNode().isEmpty()) {
            return message + "; 'mure volume move --use-outdated " + volume.getName() + " " + volume.getOutdatedNode()
                    + "' returns to the outdated copy there";
        }
        if (volume.getUsersCount() == 0) {
            return message;
        }
        String users = String.join(", ", volume.getUsersList());
        return release
                ? message + "; " + users + " may start with an empty one elsewhere"
                : message + ", with the data of " + users + "; 'mure volume release " + volume.getName()
                        + "' lets it start empty elsewhere";
    }
}
