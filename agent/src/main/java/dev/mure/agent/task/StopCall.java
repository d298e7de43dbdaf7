package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.OpenConnections;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/**
 * An asynchronous call to stop a container. It runs on its own thread, because the container's exit may be observed
 * before the runtime returns.
 */
final class StopCall {

    private final FutureTask<Boolean> call;

    private StopCall(FutureTask<Boolean> call) {
        this.call = call;
    }

    /**
     * @param drain the maximum time to wait for connections that were already routed to the task; empty if the task
     *     receives none
     * @param onDone called on another thread; must not block
     */
    static StopCall start(String taskId, ContainerRuntime runtime, NetworkAccess networks, ContainerRef container,
            Optional<Supplier<Duration>> drain, Duration grace, Runnable onDone) {
        FutureTask<Boolean> call = new FutureTask<>(() -> {
            if (drain.isPresent() && !grace.isZero()) {
                networks.awaitCurrentRoutes();
                Optional<OpenConnections> connections = runtime.openConnections(container);
                if (connections.isPresent()) {
                    connections.get().awaitDrained(drain.get());
                    connections.get().awaitAccepted();
                }
            }
            runtime.stop(container, grace);
            return true;
        }) {
            @Override
            protected void done() {
                onDone.run();
            }
        };
        Thread.ofVirtual().name("task-" + taskId + "-stop").start(call);
        return new StopCall(call);
    }

    boolean isDone() {
        return call.isDone();
    }

    /** Interrupts the call. */
    void cancel() {
        boolean _ = call.cancel(true);
    }

    /** Waits for the call to finish and rethrows its failure, if any. */
    void requireSuccess() throws ContainerRuntimeException, InterruptedException {
        try {
            boolean _ = call.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case ContainerRuntimeException failure -> throw failure;
                case null, default -> throw new IllegalStateException(e.getCause());
            }
        }
    }
}
