package dev.mure.cli.command.lab.fault;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * What a look at a lab shows.
 *
 * @param leader one that a majority confirms
 * @param shown by node, what the leader says of it
 * @param writable whether a write was acknowledged just now
 */
public record LabSnapshot(Optional<Leader> leader, Map<String, Shown> shown, boolean writable, Writes writes) {
    /** Who leads. */
    public record Leader(String name, long term, Instant since) {}

    /** As in {@code mure node ls}. */
    public enum Shown {
        REACHABLE, UNREACHABLE, READY, DOWN
    }

    /**
     * Those of the lab itself.
     *
     * @param lost acknowledged, and not there later
     * @param longestWait for the next acknowledgement, since the last fault
     */
    public record Writes(long acknowledged, long lost, Duration longestWait) {}
}
