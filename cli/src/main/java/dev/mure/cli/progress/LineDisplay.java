package dev.mure.cli.progress;

import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints one line per relevant change, for files and pipes. Like Docker, omits the task states before RUNNING. */
public final class LineDisplay implements ProgressDisplay {
    /** An estimate that grew by less than this is not printed again. */
    private static final Duration ESTIMATE_TOLERANCE = Duration.ofSeconds(5);

    private final PrintStream out;
    /** The last error or final state of each slot, so that a persistent error is printed only once. */
    private final Map<String, SlotLine> lastReported = new HashMap<>();
    private @Nullable ProgressSnapshot last;

    public LineDisplay(PrintStream out) {
        this.out = out;
    }

    @Override
    public void show(ProgressSnapshot snapshot) {
        List<String> lines = new ArrayList<>();
        ProgressSnapshot previous = last;
        if (!snapshot.rollbackReason().isEmpty()
                && (previous == null || !previous.rollbackReason().equals(snapshot.rollbackReason()))) {
            lines.add("rollback: " + snapshot.rollbackReason());
        }
        if (previous == null || !previous.overall().equals(snapshot.overall())) {
            lines.add(snapshot.overall());
        }
        addSlots(snapshot, previous, lines);
        for (String reason : snapshot.waitingFor()) {
            if (previous == null || !WaitReason.isAmong(reason, previous.waitingFor())) {
                lines.add("waiting: " + reason);
            }
        }
        if (shouldPrintEstimate(snapshot.remaining(), previous == null ? Optional.empty() : previous.remaining())) {
            lines.add("estimate: " + ProgressSnapshot.format(snapshot.remaining().orElse(Duration.ZERO)));
        }
        if (isNewVerificationPhase(previous, snapshot)) {
            lines.add("verify: " + ProgressSnapshot.format(snapshot.verification()));
            if (!ProgressSnapshot.note(snapshot.verification()).isEmpty()) {
                lines.add(ProgressSnapshot.note(snapshot.verification()));
            }
        }
        last = snapshot;
        if (!lines.isEmpty()) {
            out.append(String.join("\n", lines)).append('\n');
            out.flush();
        }
    }

    private void addSlots(ProgressSnapshot snapshot, @Nullable ProgressSnapshot previous, List<String> lines) {
        for (int i = 0; i < snapshot.slots().size(); i++) {
            SlotLine slot = snapshot.slots().get(i);
            SlotLine reported = lastReported.get(slot.id());
            boolean isNew = previous == null || i >= previous.slots().size();
            if (isNew || (!slot.error().isEmpty() && (reported == null || !reported.error().equals(slot.error())))) {
                // Two spaces, as in Docker's output.
                lines.add(slot.id() + ": " + (slot.error().isEmpty() ? " " : slot.error()));
            }
            if (!slot.error().isEmpty() || slot.position() == SlotLine.END) {
                lastReported.put(slot.id(), slot);
            }
        }
    }

    /** True if the estimate is the first one, or much longer than the previous one. */
    private static boolean shouldPrintEstimate(Optional<Duration> remaining, Optional<Duration> previous) {
        if (remaining.isEmpty() || previous.isEmpty()) {
            return remaining.isPresent();
        }
        Duration growth = remaining.get().minus(previous.get());
        return growth.compareTo(ESTIMATE_TOLERANCE) > 0 && growth.compareTo(previous.get().dividedBy(4)) > 0;
    }

    /** True if verification has entered a new phase that has a message. A changed countdown does not count. */
    private static boolean isNewVerificationPhase(@Nullable ProgressSnapshot previous, ProgressSnapshot current) {
        return !ProgressSnapshot.format(current.verification()).isEmpty()
                && (previous == null || previous.verification().getClass() != current.verification().getClass());
    }
}
