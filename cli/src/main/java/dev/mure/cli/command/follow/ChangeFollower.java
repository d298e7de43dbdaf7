package dev.mure.cli.command.follow;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.Convergence;
import dev.mure.cli.progress.LineDisplay;
import dev.mure.cli.progress.ProgressDisplay;
import dev.mure.cli.progress.ProgressSource;
import dev.mure.cli.progress.RolloutStoppedException;
import dev.mure.cli.progress.ServiceFollower;
import dev.mure.cli.progress.ServiceWatchSource;
import dev.mure.cli.progress.TerminalDisplay;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateServiceResponse;

/** Shows the progress of a service change until it completes, unless {@code --detach} is given. */
public final class ChangeFollower {
    private ChangeFollower() {}

    /**
     * Follows a service whose spec was changed.
     *
     * @param name the service name as the user typed it
     */
    public static ExitCode follow(Invocation invocation, String name, UpdateServiceResponse updated) {
        return follow(invocation, name, updated.getId(), updated.getIndex(), updated.getGoal());
    }

    /**
     * Follows a service until it reaches the goal.
     *
     * @param name the service name as the user typed it
     * @param index the state index of the change
     * @param goal the condition to wait for
     */
    public static ExitCode follow(Invocation invocation, String name, String id, long index, UpdateGoal goal) {
        Flags flags = invocation.flags();
        if (flags.isSet("--detach")) {
            return ExitCode.OK;
        }
        CliEnvironment environment = invocation.environment();
        ProgressDisplay display = createDisplay(flags, environment);
        return DetachNotice.follow(environment, "mure service ps " + name, () -> {
            try (ProgressSource source = new ServiceWatchSource(invocation.client(), id, index, goal)) {
                Convergence convergence = new Convergence(name, goal);
                new ServiceFollower(source, convergence, display, environment.time()).follow();
                invocation.warn(convergence.degradedWarning().stream().toList());
                invocation.warn(convergence.warnings());
                invocation.warn(convergence.lostTime().stream().toList());
                return ExitCode.OK;
            } catch (RolloutStoppedException e) {
                return report(environment, e);
            }
        });
    }

    private static ExitCode report(CliEnvironment environment, RolloutStoppedException e) {
        // Docker's exact messages, without the "mure:" prefix, because scripts match them.
        environment.err().append(e.getMessage()).append('\n');
        for (String line : e.details()) {
            environment.err().append(line).append('\n');
        }
        return e.exitCode();
    }

    private static ProgressDisplay createDisplay(Flags flags, CliEnvironment environment) {
        if (flags.isSet("--quiet")) {
            return ProgressDisplay.QUIET;
        }
        return environment.screen().isTerminal()
                ? new TerminalDisplay(environment.out(), environment.screen().columns())
                : new LineDisplay(environment.out(), environment.time());
    }
}
