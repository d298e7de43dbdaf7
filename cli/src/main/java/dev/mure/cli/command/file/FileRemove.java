package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RemoveFileResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure secret rm} and {@code mure config rm}. */
record FileRemove(FileNoun noun) implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command(noun.argumentLabel() + " [" + noun.argumentLabel() + "...]",
                "Remove one or more " + noun.displayName() + "s that no service uses.", "",
                "Services can't be rolled back to revisions that used it.").aliases("remove").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        ExitCode exitCode = ExitCode.OK;
        for (String file : invocation.flags().requireArguments(noun.argumentLabel())) {
            try {
                invocation.client().call(RemoveFileRequest.newBuilder().setRequest(invocation.newRequestId(0))
                        .setKind(noun.kind()).setFile(file).build(), RemoveFileResponse.getDefaultInstance());
                invocation.out().append(file).append('\n');
            } catch (ControlApiException e) {
                if (e.exitCode() != ExitCode.FAILURE) {
                    throw e;
                }
                invocation.err().append("mure: ").append(e.getMessage()).append('\n');
                exitCode = ExitCode.FAILURE;
            }
        }
        return exitCode;
    }
}
