package dev.mure.agent.runtime;

/**
 * A health check that has failed.
 *
 * @param outcome the exit code, status or kind of error, for the user; the same for all checks that fail alike
 * @param output the output of a command; empty if it is unknown
 */
public record FailedCheck(String outcome, String output) {

    public static final FailedCheck TIMED_OUT = new FailedCheck("timed out", "");

    public static FailedCheck exited(long code, String output) {
        return new FailedCheck("exit code " + code, output);
    }

    /** Returns a check that has no exit code, for example because the image lacks its program. */
    public static FailedCheck incomplete(String reason) {
        return new FailedCheck("could not run", reason);
    }
}
