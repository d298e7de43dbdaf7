package dev.mure.cli.command.volume;

import com.google.protobuf.Timestamp;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.Label;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.NodeState;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume ls}: prints one row for each volume and node that holds it. */
final class VolumeList implements Command {

    private static final String[] FILTERS = {"dangling", "driver", "label", "name", "node"};

    private record Row(VolumeView volume, VolumeNode node) {}

    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(FormatFlags.declareForLists(FlagSpecs.command("[OPTIONS]", "List node-local volumes."),
                        String.join(", ", FILTERS), "Print only names."))
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, FILTERS);
        filters.requireBoolean("dangling");
        // Scripts pass these lists to 'volume rm'.
        boolean showsBackupsOnly = !flags.isSet("--quiet") && filters.valuesOf("dangling").isEmpty();
        ListVolumesResponse response =
                read(invocation, ListVolumesRequest.newBuilder().setWithBackupsOnly(showsBackupsOnly));
        List<Row> rows = new ArrayList<>();
        for (VolumeView volume : response.getVolumesList()) {
            for (VolumeNode node : volume.getNodesCount() == 0
                    ? List.of(VolumeNode.getDefaultInstance())
                    : volume.getNodesList()) {
                if (matches(volume, node, filters)) {
                    rows.add(new Row(volume, node));
                }
            }
        }
        return FormatFlags.print(listing(rows, response.getNow()),
                rows.stream().map(row -> row.volume.getVolume().getName()).distinct().toList(), invocation);
    }

    /** Reads volumes for a command that has {@code --stale}. */
    static ListVolumesResponse read(Invocation invocation, ListVolumesRequest.Builder request) {
        ListVolumesResponse response = invocation.client().call(
                request.setConsistency(StaleReads.consistency(invocation.flags())).build(),
                ListVolumesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        return response;
    }

    /** Names match by substring, as in Docker. */
    private static boolean matches(VolumeView volume, VolumeNode node, FilterFlag filters) {
        return filters.allows("dangling", Boolean.toString(node.getUsersCount() == 0)::equals)
                && filters.allows("driver", VolumeDocument.DRIVER::equals)
                && filters.allows("node", List.of(node.getName(), node.getId())::contains)
                && filters.allows("name", volume.getVolume().getName()::contains)
                && filters.allowsLabels(volume.getVolume().getLabelsList());
    }

    private static Listing listing(List<Row> rows, Timestamp now) {
        boolean showStatus = false;
        for (Row row : rows) {
            showStatus |= !status(row.volume, row.node).isEmpty();
        }
        Listing listing = new Listing(List.of(new Listing.Column("Driver", "DRIVER"),
                new Listing.Column("Name", "VOLUME NAME"), new Listing.Column("Node", "NODE"),
                new Listing.Column("Users", "USED BY"), new Listing.Column("Backup", "BACKUP"),
                new Listing.Column("Status", "STATUS", showStatus),
                new Listing.Column("Labels", "LABELS", false), new Listing.Column("Scope", "SCOPE", false)));
        for (Row row : rows) {
            listing.add(VolumeDocument.DRIVER, row.volume.getVolume().getName(), row.node.getName(),
                    String.join(", ", row.node.getUsersList()), BackupText.newest(row.volume.getBackups(), now),
                    status(row.volume, row.node), formatLabels(row.volume),
                    VolumeDocument.DRIVER);
        }
        return listing;
    }

    /**
     * Returns the status of a volume on a node; empty if nothing is wrong. The table omits the column if all are empty.
     */
    static String status(VolumeView volume, VolumeNode node) {
        VolumeMove move = volume.getMove().getMove();
        if (volume.hasMove() && !node.getOutdated()
                && List.of(move.getSourceNodeId(), move.getTargetNodeId(), "").contains(node.getId())) {
            return (move.hasRestore() ? "being restored: " : "being moved: ") + volume.getMove().getActivity();
        }
        if (node.getId().isEmpty()) {
            return "on no node";
        }
        if (node.getRemoved()) {
            return "node was removed";
        }
        String down = node.getState() == NodeState.NODE_STATE_DOWN ? "node is down" : "";
        if (node.getDeleting()) {
            String reason = down.isEmpty() ? node.getError() : down;
            return "being removed" + (reason.isEmpty() ? "" : ": " + reason);
        }
        return node.getOutdated() ? "outdated" + (down.isEmpty() ? "" : "; " + down) : down;
    }

    private static String formatLabels(VolumeView volume) {
        List<String> labels = new ArrayList<>();
        for (Label label : volume.getVolume().getLabelsList()) {
            labels.add(label.getKey() + "=" + label.getValue());
        }
        return String.join(",", labels);
    }
}
