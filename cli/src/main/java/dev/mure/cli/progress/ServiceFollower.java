package dev.mure.cli.progress;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import java.time.Duration;

/** Follows a service until it converges, and displays its progress. */
public final class ServiceFollower {
    /** Interval between refreshes, so that countdowns are accurate to a fifth of a second. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final ProgressSource source;
    private final Convergence convergence;
    private final ProgressDisplay display;
    private final TimeSource time;

    public ServiceFollower(ProgressSource source, Convergence convergence, ProgressDisplay display, TimeSource time) {
        this.source = source;
        this.convergence = convergence;
        this.display = display;
        this.time = time;
    }

    /**
     * Blocks until the service has converged.
     *
     * @throws CommandException if the service will not converge: the rollout stopped, the service was removed, or no
     *     manager is reachable
     */
    public void follow() {
        while (true) {
            switch (source.next(POLL_INTERVAL)) {
                case ProgressSource.Changed(var progress) -> convergence.observe(progress, time.nanoTime());
                case ProgressSource.Removed() ->
                        throw new CommandException(ExitCode.FAILURE, "the service was removed");
                case ProgressSource.Failed(var failure) -> throw failure;
                case ProgressSource.TimedOut() -> {
                    // No update, but countdowns still advance.
                }
            }
            ProgressSnapshot snapshot = convergence.snapshot(time.nanoTime());
            if (snapshot != null) {
                display.show(snapshot);
            }
            switch (convergence.evaluate()) {
                case ConvergenceResult.Pending() -> {
                    // Keep polling.
                }
                case ConvergenceResult.Done() -> {
                    return;
                }
                case ConvergenceResult.Stopped stopped -> throw new RolloutStoppedException(stopped);
            }
        }
    }
}
