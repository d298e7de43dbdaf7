package dev.mure.cli.progress;

import dev.mure.cli.process.TimeSource;
import dev.mure.cli.progress.ProgressSnapshot.Phase;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Prints one line per relevant change, for files and pipes. */
public final class LineDisplay implements ProgressDisplay {
    /** An estimate that grew by less than this is not printed again. */
    private static final Duration ESTIMATE_TOLERANCE = Duration.ofSeconds(5);
    private static final Duration SUMMARY_INTERVAL = Duration.ofSeconds(5);

    private final PrintStream out;
    private final TimeSource time;
    private final Map<Integer, Phase> printedPhases = new HashMap<>();
    private long lastPhaseNanos;
    private boolean printedCrash;
    private @Nullable ProgressSnapshot last;

    public LineDisplay(PrintStream out, TimeSource time) {
        this.out = out;
        this.time = time;
    }

    @Override
    public void show(ProgressSnapshot snapshot) {
        List<String> lines = new ArrayList<>();
        ProgressSnapshot previous = last;
        if (!snapshot.rollbackReason().isEmpty()
                && (previous == null || !previous.rollbackReason().equals(snapshot.rollbackReason()))) {
            lines.add("rollback: " + snapshot.rollbackReason());
        }
        addPhases(snapshot, lines);
        if (!printedCrash) {
            printedCrash = lines.addAll(snapshot.crashOutput());
        }
        if (previous == null || !previous.overall().equals(snapshot.overall())) {
            lines.add(snapshot.overall());
        }
        Set<String> printed = new HashSet<>();
        printedPhases.values().forEach(phase -> printed.add(phase.key()));
        if (previous != null) {
            previous.waitingFor().forEach(wait -> printed.add(wait.key()));
        }
        int linesBeforeWaits = lines.size();
        for (Wait wait : snapshot.waitingFor()) {
            boolean stray = wait.standsForOmitted() && lines.size() == linesBeforeWaits;
            if (!printed.contains(wait.key()) && !stray) {
                lines.add("waiting: " + wait.line());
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

    private void addPhases(ProgressSnapshot snapshot, List<String> lines) {
        for (Phase phase : snapshot.phases()) {
            Phase printed = printedPhases.get(phase.slot());
            boolean due =
                    phase.slot() != Phase.ALL_SLOTS || time.nanoTime() - lastPhaseNanos >= SUMMARY_INTERVAL.toNanos();
            if (printed == null || (due && !printed.key().equals(phase.key()))) {
                lines.add(phase.line().replace('\n', ' '));
                printedPhases.put(phase.slot(), phase);
                lastPhaseNanos = time.nanoTime();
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
