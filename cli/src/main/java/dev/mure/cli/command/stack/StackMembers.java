package dev.mure.cli.command.stack;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;

/** What belongs to a stack says so by a label. */
final class StackMembers {
    static final String LABEL = "com.docker.stack.namespace";

    private StackMembers() {}

    /** Says so in Docker's words, and as there it is no failure to look. */
    static ExitCode nothingIn(String stack, Invocation invocation) {
        invocation.err().append("Nothing found in stack: ").append(stack).append('\n');
        return ExitCode.OK;
    }
}
