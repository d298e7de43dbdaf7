package dev.mure.lab;

/** The cluster or the machine did not do what was expected. In a test it counts as a failed assertion. */
public final class LabFailure extends AssertionError {

    /** @param message whose first line stands for itself */
    public LabFailure(String message) {
        super(message);
    }

    LabFailure(String message, Throwable cause) {
        super(message, cause);
    }

    /** What happened, without the logs that may follow. */
    public static String line(Throwable failure) {
        return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    }
}
