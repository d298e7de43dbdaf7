package dev.mure.cli.command;

import dev.mure.cli.command.names.NameHints;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs a command such as {@code rm} for each of its arguments, and continues if the managers reject one. */
public final class EachArgument {
    private EachArgument() {}

    /** @param label the name of the arguments in the usage line */
    public static ExitCode run(Invocation invocation, String label, Consumer<String> action) {
        return run(invocation, label, false, action);
    }

    /** @param ignoreMissing true if an object that does not exist is no failure */
    public static ExitCode run(Invocation invocation, String label, boolean ignoreMissing, Consumer<String> action) {
        ExitCode exitCode = ExitCode.OK;
        for (String argument : invocation.flags().requireArguments(label)) {
            try {
                action.accept(argument);
            } catch (ControlApiException e) {
                // A role that may not run the command is refused for all arguments alike.
                if (e.exitCode() != ExitCode.FAILURE || e.code() == Code.PERMISSION_DENIED) {
                    throw e;
                }
                if (e.code() != Code.NOT_FOUND || !ignoreMissing) {
                    List<NameKind> kinds =
                            Stream.of(NameKind.values()).filter(kind -> label.equals(kind.name())).toList();
                    invocation.warn(List.of(e.getMessage()
                            + NameHints.of(e, invocation.client(), kinds, argument)));
                    exitCode = ExitCode.FAILURE;
                }
            }
        }
        return exitCode;
    }
}
