package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.lab.fault.FaultAction;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab kill} and the other commands that inject or clear faults. */
record LabFault(FaultAction.Kind kind) implements Command {
    @Override
    public CommandSpec spec() {
        CommandSpec spec = NamedLab.command(kind.synopsis(), kind.description(), "",
                (kind.synopsis().isEmpty()
                        ? ""
                        : "Nodes are a comma-separated list of names such as m1 and a2, 'leader' or 'follower'. ")
                        + "Prints the expected effects; 'mure lab status' checks them.")
                .build();
        // An offset such as -1h must not be parsed as a flag.
        spec.parser().unmatchedOptionsArePositionalParams(kind == FaultAction.Kind.CLOCK);
        return spec;
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> request = Stream.concat(Stream.of(kind.verb()), invocation.flags().arguments().stream()).toList();
        FaultAction _ = FaultAction.parse(request);
        NamedLab lab = NamedLab.of(invocation);
        lab.print(lab.send(request));
        return ExitCode.OK;
    }
}
