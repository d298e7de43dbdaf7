package dev.mure.manager.replication.raft.defects;

import dev.mure.manager.replication.raft.TestCluster;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** A call on its own thread, which competes with a stalled thread. */
final class Call<T> {

    private final FutureTask<T> task;
    private final Thread thread;

    private Call(Callable<T> action) {
        task = new FutureTask<>(action);
        thread = Thread.ofPlatform().daemon().start(task);
    }

    static <T> Call<T> start(Callable<T> action) {
        return new Call<>(action);
    }

    /** Lets the call get as far as it can: to its end, or to a wait inside the given method. */
    Call<T> advance(String method) {
        TestCluster.awaitTrue("the call ends, or waits in " + method, () -> task.isDone() || isWaitingIn(method));
        return this;
    }

    T result() throws Exception {
        return task.get(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private boolean isWaitingIn(String method) {
        return Arrays.stream(thread.getStackTrace()).anyMatch(frame -> frame.getMethodName().equals(method))
                && thread.getState() != Thread.State.RUNNABLE;
    }
}
