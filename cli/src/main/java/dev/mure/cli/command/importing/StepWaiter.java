package dev.mure.cli.command.importing;

import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.process.BrokenPipeException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.TimeSource;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits for one phase of a step and reports progress to the user. */
record StepWaiter(Duration timeout, TimeSource time, PrintStream out) {

    /** Kept short, because services are down during some of these waits. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    void report(String line) {
        try {
            out.append("  ").append(line).append('\n').flush();
        } catch (BrokenPipeException | CommandException e) {
            // Losing the output is no reason to leave services stopped.
        }
    }

    /** Returns a waiter whose timeout is extended by the longest stop grace period of these services. */
    StepWaiter withStopGracePeriod(List<ServiceMove> moves) {
        long grace = moves.stream()
                .mapToLong(move -> move.service().spec().getTask().getContainer().getStopGracePeriod().getSeconds())
                .max().orElse(0);
        return new StepWaiter(timeout.plusSeconds(grace), time, out);
    }

    /**
     * Polls until the supplier returns no reason to keep waiting.
     *
     * @throws StepFailedException if a reason remains at the timeout
     */
    void await(Supplier<Optional<String>> pendingReason) {
        Deadline deadline = Deadline.after(timeout, time::nanoTime);
        Deadline nextReport = Deadline.after(REPORT_INTERVAL, time::nanoTime);
        String lastReported = "";
        for (Optional<String> reason = pendingReason.get(); reason.isPresent(); reason = pendingReason.get()) {
            if (deadline.isExpired()) {
                throw new StepFailedException(
                        reason.get() + " (after " + GoDuration.format(timeout) + "; --timeout gives more time)");
            }
            if (nextReport.isExpired() && !reason.get().equals(lastReported)) {
                lastReported = reason.get();
                nextReport = Deadline.after(REPORT_INTERVAL, time::nanoTime);
                report("waiting: " + lastReported);
            }
            time.sleep(POLL_INTERVAL);
        }
    }
}
