package dev.mure.agent.runtime;

import com.google.protobuf.ByteString;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.util.Locale;

/**
 * A command that could not be started: outputs the reason, then exits with the code that container engines use for it.
 */
public final class FailedCommand implements RunningCommand {

    private static final int NOT_FOUND = 127;
    public static final int NOT_RUNNABLE = 126;

    private final String why;
    private final boolean terminal;
    private boolean said;

    /**
     * @param reason the error message, as a container engine would report it
     */
    public FailedCommand(String why, boolean terminal) {
        this.why = why;
        this.terminal = terminal;
    }

    @Override
    public TaskOutput read() {
        if (said) {
            return TaskOutput.newBuilder().setExitCode(exitCode(why)).build();
        }
        said = true;
        return terminal
                ? TaskOutput.newBuilder().setData(ByteString.copyFromUtf8(why + "\r\n")).build()
                : TaskOutput.newBuilder().setErrorData(ByteString.copyFromUtf8(why + "\n")).build();
    }

    /** Returns the exit code of a command that could not be started for the given reason. */
    public static int exitCode(String why) {
        String words = why.toLowerCase(Locale.ROOT);
        return words.contains("not found") || words.contains("no such ") ? NOT_FOUND : NOT_RUNNABLE;
    }

    @Override
    public void write(TaskInput input) {
        // There is no process to read the input.
    }

    @Override
    public void close() {
        // There is nothing to release.
    }
}
