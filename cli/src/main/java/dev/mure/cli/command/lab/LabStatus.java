package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.lab.daemon.LabDaemon;
import dev.mure.cli.command.lab.daemon.LabResponse;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab status}. */
final class LabStatus implements Command {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    @Override
    public CommandSpec spec() {
        return NamedLab.command("", "Show the leader, lost writes, and whether the faults have the expected effects.")
                .flag("--wait", "Wait until all expectations are met; fail after a minute.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        show(NamedLab.of(invocation), invocation.flags().isSet("--wait"));
        return ExitCode.OK;
    }

    static void show(NamedLab lab, boolean wait) {
        TimeSource time = lab.environment().time();
        Deadline deadline = Deadline.after(TIMEOUT, time::nanoTime);
        LabResponse status = lab.send(List.of(LabDaemon.STATUS));
        while (wait && !status.unmetExpectation().isEmpty() && !deadline.isExpired()) {
            time.sleep(POLL_INTERVAL);
            status = lab.send(List.of(LabDaemon.STATUS));
        }
        lab.print(status);
        if (wait && !status.unmetExpectation().isEmpty()) {
            throw new CommandException(ExitCode.FAILURE,
                    "expectations not met within a minute: " + status.unmetExpectation());
        }
    }
}
