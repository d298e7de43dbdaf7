package dev.mure.cli.command.follow;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.BrokenPipeException;
import java.util.function.Supplier;

/** What the cluster goes on with when the command that shows it ends early. */
public final class DetachNotice {
    private DetachNotice() {}

    /**
     * Shows something to its end. Whoever ends the command before hears that it goes on.
     *
     * @param check the command that tells how far it is
     */
    public static <T> T show(CliEnvironment environment, String check, Supplier<T> shown) {
        try {
            // Warnings are of no use minutes later.
            environment.err().flush();
            environment.out().flush();
            try (InterruptHooks.Registration _ = environment.interrupts().before(() -> {
                environment.out().append("\nOperation continuing in background.\nUse '" + check
                        + "' to check progress.\n");
                environment.out().flush();
            })) {
                return shown.get();
            }
        } catch (BrokenPipeException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN, "nobody reads the output any more: the operation"
                    + " continues in background, use '" + check + "' to check progress");
        }
    }
}
