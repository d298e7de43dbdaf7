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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume ls}: prints one row for each volume and node that holds it. */
final class VolumeList implements Command {

    private record Row(VolumeView volume, VolumeNode node) {}

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FormatFlags.declareForTables(
                FlagSpecs.command("[OPTIONS]", "List node-local volumes.").list("-f", "--filter",
                        "KEY=VALUE",
                        "Filter by: dangling, driver, label, name, node. May be repeated."),
                "Print only names."))
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "dangling", "driver", "label", "name", "node");
        for (String dangling : filters.valuesOf("dangling")) {
            if (!dangling.equals("true") && !dangling.equals("false")) {
                throw Flags.invalid("--filter dangling", dangling, "true or false");
            }
        }
        // Scripts pass these lists to 'volume rm'.
        boolean showsBackupsOnly = !flags.isSet("--quiet") && filters.valuesOf("dangling").isEmpty();
        ListVolumesResponse response = invocation.client()
                .call(ListVolumesRequest.newBuilder().setWithBackupsOnly(showsBackupsOnly)
                        .setConsistency(StaleReads.consistency(flags)).build(),
                        ListVolumesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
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
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            Set<String> names = new LinkedHashSet<>();
            for (Row row : rows) {
                names.add(row.volume.getVolume().getName());
            }
            for (String name : names) {
                invocation.out().append(name).append('\n');
            }
            return ExitCode.OK;
        }
        return FormatFlags.print(listing(rows, response.getNow()), invocation);
    }

    private static boolean matches(VolumeView volume, VolumeNode node, FilterFlag filters) {
        return matchesAny(filters.valuesOf("dangling"), node.getUsersCount() == 0 ? "true" : "false")
                && matchesAny(filters.valuesOf("driver"), VolumeDocument.DRIVER)
                && matchesAny(filters.valuesOf("node"), node.getName(), node.getId())
                && matchesName(filters.valuesOf("name"), volume.getVolume().getName())
                && hasLabels(filters.valuesOf("label"), volume.getVolume().getLabelsList());
    }

    private static boolean matchesAny(List<String> filterValues, String... values) {
        if (filterValues.isEmpty()) {
            return true;
        }
        for (String value : values) {
            if (filterValues.contains(value)) {
                return true;
            }
        }
        return false;
    }

    /** Matches substrings, as Docker does. */
    private static boolean matchesName(List<String> filterValues, String name) {
        for (String part : filterValues) {
            if (name.contains(part)) {
                return true;
            }
        }
        return filterValues.isEmpty();
    }

    private static boolean hasLabels(List<String> filterValues, List<Label> labels) {
        for (String text : filterValues) {
            boolean found = false;
            for (Label label : labels) {
                found |= text.equals(label.getKey()) || text.equals(label.getKey() + "=" + label.getValue());
            }
            if (!found) {
                return false;
            }
        }
        return true;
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
