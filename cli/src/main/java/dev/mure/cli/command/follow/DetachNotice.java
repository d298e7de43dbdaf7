package dev.mure.cli.command.follow;

import dev.mure.cli.process.BrokenPipeException;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import java.util.function.Supplier;

/** Notifies the user that an operation continues in the cluster when the command that follows it exits early. */
public final class DetachNotice {
    private DetachNotice() {}

    /**
     * Follows an operation to completion. If the command is interrupted first, prints that the operation continues in
     * the background.
     *
     * @param progressCommand the command with which the user can check progress
     */
    public static <T> T follow(CliEnvironment environment, String progressCommand, Supplier<T> follower) {
        try {
            // Flush now: warnings are useless minutes later.
            environment.err().flush();
            environment.out().flush();
            try (InterruptHooks.Registration _ = environment.interrupts().register(() -> {
                environment.out().append("\nOperation continuing in background.\nUse '" + progressCommand
                        + "' to check progress.\n");
                environment.out().flush();
            })) {
                return follower.get();
            }
        } catch (BrokenPipeException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                    "the output pipe was closed: the operation continues in background, use '" + progressCommand
                            + "' to check progress");
        }
    }
}
