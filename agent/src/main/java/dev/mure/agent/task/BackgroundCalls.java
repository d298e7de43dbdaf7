package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntimeException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;

/**
 * Runs the blocking calls of a task's stop on their own threads, because a successor must not wait for them once the
 * container has exited. Used on the task's thread.
 */
record BackgroundCalls(TaskController task) {

    /** Waits for a call. Interrupts it and returns empty as soon as it is no longer needed. */
    <T> Optional<T> callWhile(BooleanSupplier needed, Callable<T> callable)
            throws ContainerRuntimeException, InterruptedException {
        Future<T> call = start(callable);
        try {
            while (needed.getAsBoolean()) {
                if (call.isDone()) {
                    return Optional.of(resultOf(call));
                }
                task.awaitEvent();
            }
            return Optional.empty();
        } finally {
            boolean _ = call.cancel(true);
        }
    }

    /** Starts a call whose end wakes the task. */
    <T> Future<T> start(Callable<T> callable) {
        FutureTask<T> call = new FutureTask<>(callable) {
            @Override
            protected void done() {
                task.wake();
            }
        };
        Thread.ofVirtual().name("task-" + task.taskId() + "-stop").start(call);
        return call;
    }

    static <T> T resultOf(Future<T> call) throws ContainerRuntimeException, InterruptedException {
        try {
            return call.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case ContainerRuntimeException failure -> throw failure;
                case null, default -> throw new IllegalStateException(e.getCause());
            }
        }
    }
}
