package dev.mure.agent.runtime;

import com.google.protobuf.ByteString;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.util.Locale;

/** A command that could not be started: says why and ends, with the exit code that container engines give it. */
public final class FailedCommand implements RunningCommand {

    private static final int NOT_FOUND = 127;
    public static final int NOT_RUNNABLE = 126;

    private final String why;
    private final boolean terminal;
    private boolean said;

    /**
     * One that has not been read yet.
     *
     * @param why
     *            in the words of a container engine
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

    /** Of a command that could not be started for that reason. */
    public static int exitCode(String why) {
        String words = why.toLowerCase(Locale.ROOT);
        return words.contains("not found") || words.contains("no such ") ? NOT_FOUND : NOT_RUNNABLE;
    }

    @Override
    public void write(TaskInput input) {
        // Nobody reads it.
    }

    @Override
    public void close() {
        // Nothing runs.
    }
}
