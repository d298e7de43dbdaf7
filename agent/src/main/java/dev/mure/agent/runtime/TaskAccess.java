package dev.mure.agent.runtime;

import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskCommand;
import java.io.IOException;

/**
 * What people do with a task from outside: read its log, run a command beside its program. All methods block, and end early with
 * {@link InterruptedException} when the calling thread is interrupted.
 */
public interface TaskAccess {

    /** Takes a log bit by bit. It may take its time: whoever reads the log waits. */
    @FunctionalInterface
    interface LogSink {
        void take(LogLines lines) throws IOException, InterruptedException;
    }

    /** Reads a log; one that is followed until the container has ended. */
    void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException;

    /** Starts a command in a running container. */
    RunningCommand run(ContainerRef container, TaskCommand command) throws ContainerRuntimeException, InterruptedException;
}
