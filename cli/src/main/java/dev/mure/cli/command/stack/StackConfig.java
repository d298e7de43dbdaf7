package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack config}. */
final class StackConfig implements Command {

    @Override
    public CommandSpec spec() {
        return ComposeFlags.declare(FlagSpecs.command("[OPTIONS]",
                "Validate compose files and print them merged and interpolated. Needs no cluster."))
                .flag("--skip-interpolation", "Do not interpolate variables.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        String merged = ComposeFlags.read(invocation, !invocation.flags().isSet("--skip-interpolation"),
                project -> {
                    project.check();
                    return project.config();
                });
        invocation.out().append(merged);
        return ExitCode.OK;
    }
}
