package dev.mure.agent.runtime;

import java.time.Duration;

/** The stop signal of one running container. */
public interface StopSignal {

    /** The effect that the signal would have on the container's main process. */
    enum Disposition {
        /** The process has a handler. */
        CAUGHT,
        /** The process is the container's process 1, and neither catches nor blocks the signal. */
        DROPPED,
        /** Any other effect, or the agent cannot see the process. */
        OTHER
    }

    /**
     * Sends the signal, and resumes a paused container. Succeeds if the container has exited. Not idempotent: many
     * programs abort their work at a second signal.
     */
    void send() throws ContainerRuntimeException, InterruptedException;

    /**
     * Determines whether a {@link #send} with an unknown outcome took effect. True if the runtime keeps no history.
     *
     * @param age the time since that call began
     */
    default boolean wasSent(Duration age) throws ContainerRuntimeException, InterruptedException {
        return true;
    }

    /** Returns the current disposition, without calling the engine. */
    default Disposition disposition() {
        return Disposition.OTHER;
    }
}
