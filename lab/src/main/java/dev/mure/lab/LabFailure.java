package dev.mure.lab;

/** Thrown when the cluster or the host did not behave as expected. Counts as a failed assertion in a test. */
public final class LabFailure extends AssertionError {

    /**
     * @param message the description; its first line must make sense on its own
     */
    public LabFailure(String message) {
        super(message);
    }

    LabFailure(String message, Throwable cause) {
        super(message, cause);
    }

    /** Returns the first line of the message, without the logs that may follow. */
    public static String line(Throwable failure) {
        return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    }
}
