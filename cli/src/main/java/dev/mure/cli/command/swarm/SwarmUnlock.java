package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Deadline;
import dev.mure.node.TextFile;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.UnlockManagerRequest;
import dev.mure.v1.UnlockManagerResponse;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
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

    /** Reads a secret from the terminal without echo, or from standard input. */
    static final class SecretInput {
        private static final int MAX_BYTES = 4096;

        private SecretInput() {}

        /**
         * Reads from the terminal if there is one, otherwise the first line of standard input; empty at end of input.
         */
        static String read(String prompt, InputStream in) {
            Optional<Console> terminal =
                    Optional.ofNullable(System.console())
                            .filter(console -> in.equals(System.in) && console.isTerminal());
            if (terminal.isPresent()) {
                char[] typed = terminal.get().readPassword("%s", prompt);
                return typed == null ? "" : new String(typed);
            }
            try {
                return firstLine(in);
            } catch (IOException e) {
                throw new CommandException(ExitCode.FAILURE, "can't read standard input: " + PrivateFile.reason(e));
            }
        }

        /** Reads only the first line, because the writer may wait for this command before it closes the stream. */
        static String firstLine(InputStream in) throws IOException {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (int next = in.read(); next >= 0 && next != '\n' && line.size() < MAX_BYTES; next = in.read()) {
                line.write(next);
            }
            return TextFile.decode(line.toByteArray()).stripTrailing();
        }
    }
}
