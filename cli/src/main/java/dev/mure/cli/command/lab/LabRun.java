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
        return NamedLab.command("SCRIPT|-", "Do a series of faults and commands, each at its time.", "",
                "A line is a fault, 'status', a command of mure, 'say TEXT' or 'load PORT'. It waits for the line above, and for its time if it"
                        + " has one: 10s counts from the beginning, +10s from the end of the line above. The first line that fails ends the script.",
                "",
                "'load' sends HTTP requests to a published port until the script ends, and then says how many got no answer. A command after '!'"
                        + " has to fail, and one after 'echo [-n] TEXT |' reads that text. 'mure demo --script' prints a longer example.")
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
