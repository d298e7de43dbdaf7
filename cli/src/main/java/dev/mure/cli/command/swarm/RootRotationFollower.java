package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.RedrawnLines;
import dev.mure.v1.GetRootRequest;
import dev.mure.v1.GetRootResponse;
import dev.mure.v1.RootView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Shows the progress of a root rotation until it completes. */
final class RootRotationFollower {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Invocation invocation;
    private final List<String> printed = new ArrayList<>();

    RootRotationFollower(Invocation invocation) {
        this.invocation = invocation;
    }

    /**
     * Returns when the old root is no longer trusted.
     *
     * @return the new root; empty if the managers now reject this command, because its client certificate became
     *     invalid with the old root
     */
    Optional<RootView> follow() {
        return DetachNotice.follow(invocation.environment(), "mure swarm status", this::watch);
    }

    private Optional<RootView> watch() {
        CliEnvironment environment = invocation.environment();
        Consumer<RootView> display = createDisplay(environment);
        try {
            RootView root = fetchRoot();
            display.accept(root);
            while (root.getReplacing()) {
                environment.time().sleep(POLL_INTERVAL);
                root = fetchRoot();
                display.accept(root);
            }
            return Optional.of(root);
        } catch (CommandException e) {
            // The managers have just accepted the rotation request, so nothing else can be the reason for a rejection
            // now.
            if (e.exitCode() == ExitCode.FAILURE) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private RootView fetchRoot() {
        return invocation.client().call(GetRootRequest.getDefaultInstance(), GetRootResponse.getDefaultInstance())
                .getRoot();
    }

    private Consumer<RootView> createDisplay(CliEnvironment environment) {
        if (invocation.flags().isSet("--quiet")) {
            return _ -> {};
        }
        if (!environment.screen().isTerminal()) {
            return this::printNewLines;
        }
        int columns = environment.screen().columns();
        RedrawnLines lines = new RedrawnLines(environment.out(), columns);
        return root -> lines.show(RootRotationText.progress(root, columns));
    }

    /** Prints each distinct line once, for files and pipes. */
    private void printNewLines(RootView root) {
        for (String line : RootRotationText.progress(root, 0)) {
            if (!printed.contains(line)) {
                printed.add(line);
                invocation.out().append(line).append('\n');
            }
        }
        invocation.out().flush();
    }
}
