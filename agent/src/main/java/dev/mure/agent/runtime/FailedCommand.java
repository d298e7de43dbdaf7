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
    public static final int NOT_EXECUTABLE = 126;

    private final String reason;
    private final boolean terminal;
    private boolean reasonSent;

    /**
     * @param reason the error message, as a container engine would report it
     */
    public FailedCommand(String reason, boolean terminal) {
        this.reason = reason;
        this.terminal = terminal;
    }

    @Override
    public TaskOutput read() {
        if (reasonSent) {
            return TaskOutput.newBuilder().setExitCode(exitCode(reason)).build();
        }
        reasonSent = true;
        return terminal
                ? TaskOutput.newBuilder().setData(ByteString.copyFromUtf8(reason + "\r\n")).build()
                : TaskOutput.newBuilder().setErrorData(ByteString.copyFromUtf8(reason + "\n")).build();
    }

    /** Returns the exit code of a command that could not be started for the given reason. */
    public static int exitCode(String reason) {
        String lowerCase = reason.toLowerCase(Locale.ROOT);
        return lowerCase.contains("not found") || lowerCase.contains("no such ") ? NOT_FOUND : NOT_EXECUTABLE;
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
