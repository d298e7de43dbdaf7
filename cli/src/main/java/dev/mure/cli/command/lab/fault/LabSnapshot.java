package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The observed state of a lab at one point in time.
 *
 * @param leader the leader, if a quorum confirms one
 * @param statuses the status that the leader reports for each node, by node name
 * @param writable true if a write was just acknowledged
 */
public record LabSnapshot(Optional<Leader> leader, Map<String, ReportedStatus> statuses, boolean writable,
        Writes writes) {
    /** The current leader, with its term and the time of its election. */
    public record Leader(String name, long term, Instant since) {}

    /** The status of a node, as in {@code mure node ls}. */
    public enum ReportedStatus {
        REACHABLE, UNREACHABLE, READY, DOWN
    }

    /**
     * Statistics of the lab's own probe writes.
     *
     * @param lost the number of acknowledged writes that were later missing
     * @param longestWait the longest wait for an acknowledgement since the last fault
     */
    public record Writes(long acknowledged, long lost, Duration longestWait) {}
}
