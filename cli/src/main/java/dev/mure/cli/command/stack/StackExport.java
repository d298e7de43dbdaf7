package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.ExitCode;
import dev.mure.compose.ComposeWriter;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.ExportStackResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack export}. */
final class StackExport implements Command {

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FlagSpecs.command("[OPTIONS] STACK",
                "Print a running stack as a compose file that changes nothing when it is deployed.", "",
                "Includes manual changes and the content of configs. Secrets are referenced by name only.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        ExportStackResponse exported = invocation.client().call(ExportStackRequest.newBuilder()
                .setStack(invocation.flags().onlyArgument("STACK"))
                .setConsistency(StaleReads.consistency(invocation.flags()))
                .build(), ExportStackResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, exported.getStaleness(), exported.getIndex());
        invocation.warn(exported.getWarningsList());
        invocation.out().append(ComposeWriter.write(exported.getStack()));
        return ExitCode.OK;
    }
}
