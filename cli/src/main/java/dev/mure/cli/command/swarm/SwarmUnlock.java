package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.SecretInput;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Deadline;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.UnlockManagerRequest;
import dev.mure.v1.UnlockManagerResponse;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm unlock}, with Docker's output. */
final class SwarmUnlock implements Command {
    /** Time within which an unlocked manager starts serving requests. */
    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("", "Unlock a locked manager.", "",
                "The key is read from the terminal or from standard input; 'mure swarm unlock-key' prints it on a manager that is"
                        + " not locked.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        String key = SecretInput.read("Enter unlock key: ", invocation.in()).strip();
        invocation.client().requireSingleManager("swarm unlock");
        invocation.client().call(UnlockManagerRequest.newBuilder().setUnlockKey(key).build(),
                UnlockManagerResponse.getDefaultInstance());
        awaitStart(invocation);
        return ExitCode.OK;
    }

    /**
     * Waits until the manager serves requests, so that the next command can reach it. A timeout is not an error here,
     * because that command reports it.
     */
    private static void awaitStart(Invocation invocation) {
        Deadline deadline = Deadline.after(STARTUP_TIMEOUT, invocation.environment().time()::nanoTime);
        GetClusterRequest probe =
                GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build();
        while (!deadline.isExpired()) {
            try {
                invocation.client().call(probe, GetClusterResponse.getDefaultInstance());
                return;
            } catch (CommandException e) {
                invocation.environment().time().sleep(POLL_INTERVAL);
            }
        }
    }
}
