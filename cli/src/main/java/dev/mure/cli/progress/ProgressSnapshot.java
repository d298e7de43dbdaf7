package dev.mure.cli.progress;

import dev.mure.node.template.GoDuration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The displayable progress of a service at one point in time.
 *
 * @param rollbackReason the reason for the rollback, in Docker's wording; empty if there is no rollback
 * @param overall for example {@code overall progress: 1 out of 3 tasks}
 * @param slots one bar per slot, for a terminal; empty if there are too many to show
 * @param phases one sentence per slot, for a log; a summary if there are too many to show
 * @param crashOutput the last output of a task that crashed, with a heading; may be empty
 * @param waitingFor the conditions that block the rollout, one line each
 * @param remaining estimated time until the rollout completes if nothing fails; empty if unknown
 * @param verification the state of the monitoring that starts once all tasks are running
 */
public record ProgressSnapshot(String rollbackReason, String overall, List<SlotLine> slots, List<Phase> phases,
        List<String> crashOutput, List<Wait> waitingFor, Optional<Duration> remaining, Verification verification) {
    public ProgressSnapshot {
        slots = List.copyOf(slots);
        phases = List.copyOf(phases);
        crashOutput = List.copyOf(crashOutput);
        waitingFor = List.copyOf(waitingFor);
    }

    /** The phase of a slot. Unlike the line, which may have a countdown, the key changes only with the phase. */
    public record Phase(int slot, String key, String line) {
        static final int ALL_SLOTS = 0;
    }

    /**
     * The progress of one slot.
     *
     * @param id for example {@code 1/3}
     * @param state the state of the task with the desired revision; empty while there is no such task
     * @param position the progress of that state towards RUNNING, from 0 to {@link #END}
     * @param error the task's error, shown instead of the state
     */
    public record SlotLine(String id, String state, int position, String error) {
        /** Position of a running task. */
        public static final int END = 9;

        static SlotLine blank(String id) {
            return new SlotLine(id, "", 0, "");
        }
    }

    /** The state of verifying that tasks keep running. */
    public sealed interface Verification {}

    /** Not all tasks are running yet. */
    public record NotStarted() implements Verification {}

    /** The tasks must keep running for this many more seconds, rounded up. */
    public record Waiting(long seconds) implements Verification {}

    /** A task exited during the monitor period. */
    public record FailureDetected() implements Verification {}

    /**
     * The service has converged.
     *
     * @param service the service name
     * @param note an additional line: how a rollback ended (in Docker's wording), that all tasks have completed,
     *     where a port is unreachable, or the verdict; empty if there is nothing to add
     */
    public record Converged(String service, String note) implements Verification {}

    /** Returns the text after {@code verify: }; empty if there is nothing to show. */
    static String format(Verification verification) {
        return switch (verification) {
            case NotStarted() -> "";
            case Waiting(long seconds) -> "Waiting " + seconds + " seconds to verify that tasks are stable...";
            case FailureDetected() -> "Detected task failure";
            case Converged(String service, _) -> "Service " + service + " converged";
        };
    }

    /** Returns the line that follows the verification line; empty if there is none. */
    static String note(Verification verification) {
        return verification instanceof Converged(_, String note) ? note : "";
    }

    /** Returns the text after {@code estimate: }. */
    static String format(Duration remaining) {
        return "about " + GoDuration.format(Duration.ofSeconds(remaining.toSeconds())) + " left";
    }
}
