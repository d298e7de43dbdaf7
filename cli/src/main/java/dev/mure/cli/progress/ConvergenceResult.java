package dev.mure.cli.progress;

import dev.mure.cli.process.ExitCode;
import java.util.List;

/** The result of checking whether a service has converged. */
public sealed interface ConvergenceResult {

    /** The service has not converged yet; keep waiting. */
    record Pending() implements ConvergenceResult {}

    /** The service has converged. */
    record Done() implements ConvergenceResult {}

    /**
     * The service will not converge.
     *
     * @param exitCode the exit code for this outcome
     * @param message one line, in Docker's wording where Docker has an equivalent
     * @param details additional lines, such as the underlying failure or next steps; may be empty
     */
    record Stopped(ExitCode exitCode, String message, List<String> details) implements ConvergenceResult {
        public Stopped {
            details = List.copyOf(details);
        }
    }
}
