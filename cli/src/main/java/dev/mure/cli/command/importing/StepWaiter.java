package dev.mure.cli.command.importing;

import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.BrokenPipeException;
import dev.mure.cli.process.TimeSource;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits for one phase of a step and reports progress to the user. */
record StepWaiter(Duration limit, TimeSource time, PrintStream out) {

    /** Kept short, because services are down during some of these waits. */
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final Duration SILENCE = Duration.ofSeconds(10);

    void say(String line) {
        try {
            out.append("  ").append(line).append('\n').flush();
        } catch (BrokenPipeException | CommandException e) {
            // Losing the output is no reason to leave services stopped.
        }
    }

    /** Returns a waiter whose timeout is extended by the longest stop grace period of these services. */
    StepWaiter forStopOf(List<ServiceMove> moves) {
        long grace = moves.stream()
                .mapToLong(move -> move.service().spec().getTask().getContainer().getStopGracePeriod().getSeconds())
                .max().orElse(0);
        return new StepWaiter(limit.plusSeconds(grace), time, out);
    }

    /**
     * Polls until the supplier returns no reason to keep waiting.
     *
     * @throws StepFailedException if a reason remains at the timeout
     */
    void untilNo(Supplier<Optional<String>> missing) {
        Deadline end = Deadline.in(limit, time::nanoTime);
        Deadline silence = Deadline.in(SILENCE, time::nanoTime);
        String told = "";
        for (Optional<String> reason = missing.get(); reason.isPresent(); reason = missing.get()) {
            if (end.isOver()) {
                throw new StepFailedException(reason.get() + " (after " + GoDuration.print(limit) + "; --timeout gives more time)");
            }
            if (silence.isOver() && !reason.get().equals(told)) {
                told = reason.get();
                silence = Deadline.in(SILENCE, time::nanoTime);
                say("waiting: " + told);
            }
            time.pause(PAUSE);
        }
    }
}
