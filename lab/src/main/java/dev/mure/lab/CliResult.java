package dev.mure.lab;

import java.time.Duration;
import java.util.List;

/** The result of one CLI invocation. */
public record CliResult(List<String> arguments, int exitCode, String out, String err, Duration took) {

    /** Returns standard output, or fails if the exit code is not 0. */
    public String succeeded() {
        if (exitCode != 0) {
            throw new LabFailure("failed: " + this);
        }
        return out;
    }

    @Override
    public String toString() {
        return "mure " + String.join(" ", arguments) + " [exit " + exitCode + "]\n--- standard output\n" + out
                + "--- standard error\n" + err + "---";
    }
}
