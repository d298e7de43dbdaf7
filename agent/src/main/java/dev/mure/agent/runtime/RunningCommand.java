package dev.mure.agent.runtime;

import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;

/** A command that runs beside a task's program. One thread reads, another writes. */
public interface RunningCommand extends AutoCloseable {

    /** The next output; the last one is the exit code. */
    TaskOutput read() throws IOException, ContainerRuntimeException, InterruptedException;

    /** Gives it input, the end of it, or another size of its terminal. */
    void write(TaskInput input) throws IOException, ContainerRuntimeException, InterruptedException;

    /** Lets go of it. Its processes may go on: see {@link CommandProcesses}. */
    @Override
    void close();
}
