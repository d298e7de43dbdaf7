package dev.mure.agent.runtime;

import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.util.Optional;

/**
 * User access to a task: reading its log, and running a command alongside its main process. All methods block, and
 * throw {@link InterruptedException} when the calling thread is interrupted.
 */
public interface TaskAccess {

    /** Receives a log in batches. May block, which applies backpressure to the reader. */
    @FunctionalInterface
    interface LogSink {
        void accept(LogLines lines) throws IOException, InterruptedException;
    }

    /** A command that has not begun. */
    @FunctionalInterface
    interface PreparedCommand {
        RunningCommand start() throws ContainerRuntimeException, InterruptedException;
    }

    /**
     * Reads a log; in follow mode, until the container has exited. In a search from the start, the caught-up marker also
     * tells whether earlier lines may have been rotated away.
     */
    void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException;

    /**
     * Ensures that the task's output so far has its timestamps, so that it sorts before what happens next. An engine
     * stamps each line as it is written.
     */
    default void stampLog(ContainerRef container) throws ContainerRuntimeException, IOException {}

    /** Returns the header for a container's log, from what the container itself records; empty if that is too little. */
    Optional<SavedLog> identifyLog(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /**
     * Does all that can precede the start of a command in a running container, and may be repeated.
     *
     * @param privileged true if the command gets all capabilities. Not part of the command, which clients send
     */
    PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged)
            throws ContainerRuntimeException, InterruptedException;

    /** Starts a command in a running container. */
    default RunningCommand exec(ContainerRef container, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        return prepare(container, command, false).start();
    }
}
