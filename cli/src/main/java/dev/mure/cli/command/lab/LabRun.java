package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandDispatcher;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab run}. */
record LabRun(CommandDispatcher dispatcher) implements Command {
    @Override
    public CommandSpec spec() {
        return NamedLab.command("SCRIPT|-", "Run a script of timed faults and commands.", "",
                "A line is a fault, 'status', a mure command, 'say TEXT', 'load PORT' or 'load DOMAIN'. Each line"
                        + " waits for the previous one, and for its start time if it has one: 10s counts from the"
                        + " start of the script, +10s from the end of the previous line. The script stops at the"
                        + " first line that fails.",
                "",
                "'load' sends HTTP requests to a published port, or to a domain with tls=off, until the script ends,"
                        + " and then reports how many failed. A command after '!' is expected to fail, and a command"
                        + " after 'echo [-n] TEXT |' reads that text as its input. 'mure demo --script' prints a"
                        + " longer example.")
                .footer("", "Example:", "  mure service create --name web --replicas 3 --publish 8080:80 web:1",
                        "  load 8080", "  10s kill leader", "  status --wait", "  +5s restart")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        LabScript script = LabScript.read(invocation.flags().onlyArgument("SCRIPT"), invocation.in());
        ScriptRun.run(script, NamedLab.of(invocation), dispatcher);
        return ExitCode.OK;
    }
}
