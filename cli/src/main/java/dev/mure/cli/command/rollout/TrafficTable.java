package dev.mure.cli.command.rollout;

import com.google.protobuf.Duration;
import dev.mure.cli.format.Table;
import dev.mure.features.ProtoTime;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.RevisionTraffic;

/** Formats the requests, errors and latency of a service's revisions. */
final class TrafficTable {

    private TrafficTable() {}

    /** Returns the section of the status; empty if nothing is known about requests. */
    static String print(GetTrafficResponse traffic) {
        if (traffic.getRevisionsCount() == 0 && traffic.getMissingNodesCount() == 0) {
            return "";
        }
        long total = traffic.getRevisionsList().stream().mapToLong(RevisionTraffic::getRequests).sum();
        Table table = new Table().row("  REVISION", "REQUESTS", "SHARE", "ERRORS", "P50", "P90");
        for (RevisionTraffic revision : traffic.getRevisionsList()) {
            table.row("  " + revision.getRevision(), Long.toString(revision.getRequests()),
                    total == 0 ? "-" : Math.round(100.0 * revision.getRequests() / total) + "%",
                    Long.toString(revision.getErrors()),
                    revision.hasLatencyP50() ? formatLatency(revision.getLatencyP50()) : "-",
                    revision.hasLatencyP90() ? formatLatency(revision.getLatencyP90()) : "-");
        }
        return "\nRequests in the last minute:\n" + table.print() + (traffic.getMissingNodesCount() == 0
                ? ""
                : "  not counted, because they did not respond: " + String.join(", ", traffic.getMissingNodesList())
                        + "\n");
    }

    private static String formatLatency(Duration latency) {
        return Math.max(1, ProtoTime.toDuration(latency).toMillis()) + "ms";
    }
}
