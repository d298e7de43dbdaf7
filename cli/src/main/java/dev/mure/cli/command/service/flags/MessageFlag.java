package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.spec.ReleaseMessage;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The {@code --message} flag of the commands that create revisions. */
public final class MessageFlag {
    private static final String NAME = "--message";

    private MessageFlag() {}

    public static FlagSpecs declare(FlagSpecs specs) {
        return specs.value(NAME, "TEXT", "Describe the release for 'service history', in one line of at most "
                + ReleaseMessage.MAX_LENGTH + " characters. A message alone changes nothing.");
    }

    /** Returns the validated message; empty if there is none. */
    public static String value(Flags flags) {
        String message = Objects.requireNonNullElse(flags.value(NAME), "");
        Optional<String> problem = ReleaseMessage.findProblem(message);
        if (problem.isPresent()) {
            throw new CliUsageException("--" + problem.get());
        }
        return message;
    }

    /** Warns if the command has a message, although it creates no revision that could store it. */
    public static void warnIfUnused(Invocation invocation, boolean createsRevision) {
        if (!createsRevision && !value(invocation.flags()).isEmpty()) {
            invocation.warn(List.of("the message is not recorded, because no new revision stores it"));
        }
    }
}
