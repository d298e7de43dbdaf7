package dev.mure.agent.runtime;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Adds a timeout to blocking calls that have none, and makes them interruptible for the caller. */
public final class TimedCall {

    private TimedCall() {}

    /**
     * Runs the call on its own virtual thread and waits at most for the timeout; then interrupts and abandons the call.
     *
     * @param operation names the call in thread dumps and messages
     * @throws ContainerRuntimeException if the call throws it, or UNREACHABLE on a timeout
     */
    public static <T> T run(String operation, Duration timeout, Callable<T> call)
            throws ContainerRuntimeException, InterruptedException {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = Thread.ofVirtual().name("call-" + operation).start(task);
        try {
            return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            thread.interrupt();
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    operation + ": no response within " + timeout.toSeconds() + " s",
                    e);
        } catch (InterruptedException e) {
            thread.interrupt();
            throw e;
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case ContainerRuntimeException failure -> throw failure;
                case InterruptedException interrupted -> throw interrupted;
                case RuntimeException bug -> throw bug;
                case Error error -> throw error;
                case null, default -> throw new IllegalStateException(e.getCause());
            }
        }
    }
}
