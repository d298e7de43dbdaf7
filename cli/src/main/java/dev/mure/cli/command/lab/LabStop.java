package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.lab.daemon.LabDaemon;
import dev.mure.cli.command.lab.daemon.LabReport;
import dev.mure.cli.command.lab.daemon.LabSocket;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab stop}. */
final class LabStop implements Command {
    @Override
    public CommandSpec spec() {
        return NamedLab
                .command("", "Stop the lab and its tasks, and remove its files.", "",
                        "Succeeds even if no lab is running.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        NamedLab lab = NamedLab.of(invocation);
        lab.print(LabSocket.find(lab.name()).isEmpty() ? LabReport.stopped(false) : lab.send(List.of(LabDaemon.STOP)));
        return ExitCode.OK;
    }
}
