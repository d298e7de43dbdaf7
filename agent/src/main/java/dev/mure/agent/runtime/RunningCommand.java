package dev.mure.agent.runtime;

import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;

/** A command that runs alongside a task's main process. One thread reads while another writes. */
public interface RunningCommand extends AutoCloseable {

    /** Returns the next output; the last one is the exit code. */
    TaskOutput read() throws IOException, ContainerRuntimeException, InterruptedException;

    /** Like {@link #read()}, for a caller that accepts more than the usual amount of data at once. */
    default TaskOutput read(int maxBytes) throws IOException, ContainerRuntimeException, InterruptedException {
        return read();
    }

    /** Sends input, the end of input, or a terminal resize. */
    void write(TaskInput input) throws IOException, ContainerRuntimeException, InterruptedException;

    /** Detaches from the command. Its processes may keep running; see {@link CommandProcesses}. */
    @Override
    void close();
}
