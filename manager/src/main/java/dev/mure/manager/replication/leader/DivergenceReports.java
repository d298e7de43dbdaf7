package dev.mure.manager.replication.leader;

import dev.mure.node.Deadline;
import dev.mure.v1.DivergenceReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/**
 * The agents that were recently refused because of what they have applied: by this manager and, on the leader, by any.
 * In memory only, because such an agent calls every few seconds. Thread-safe.
 */
public final class DivergenceReports {

    /** An agent has stopped calling after this time. As long as the grace period of an agent that restarts. */
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

    private record Call(DivergenceReport agent, Deadline expiry) {}

    private final Map<String, Call> calls = new ConcurrentHashMap<>();
    private final LongSupplier nanoTime;
    private final Semaphore news = new Semaphore(0);

    /**
     * @param nanoTime monotonic time in nanoseconds
     */
    public DivergenceReports(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    public void record(DivergenceReport agent) {
        calls.put(agent.getNodeId(), new Call(agent, newCallTimeout()));
        signal();
    }

    /** Returns the latest call of each agent that keeps calling. */
    public List<DivergenceReport> calling() {
        calls.values().removeIf(call -> call.expiry().isExpired());
        return calls.values().stream().map(Call::agent).toList();
    }

    /** Wakes the {@link DivergenceRecorder}, if this manager is the leader. Never blocks. */
    public void signal() {
        if (news.availablePermits() == 0) {
            news.release();
        }
    }

    void awaitSignal() throws InterruptedException {
        news.acquire();
    }

    Deadline newCallTimeout() {
        return Deadline.after(CALL_TIMEOUT, nanoTime);
    }
}
