package dev.mure.lab;

import java.time.Duration;
import java.util.List;

/** How a run of the command line ended. */
public record CliResult(List<String> arguments, int exitCode, String out, String err, Duration took) {

    /** Fails unless it ended well; returns what it printed. */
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
