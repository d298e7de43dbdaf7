package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.node.Deadline;
import dev.mure.v1.NodeState;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives agents time to reconnect during one search. They lose their sessions with their manager or with the leader, and
 * the search would otherwise skip their nodes. Thread-safe.
 */
final class ReconnectGrace {

    private static final Duration GRACE = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);

    private final AppliedState state;
    /** Each node gets the time once, however many logs it has. */
    private final Map<String, Deadline> deadlinesByNode = new ConcurrentHashMap<>();

    ReconnectGrace(AppliedState state) {
        this.state = state;
    }

    /** Waits before another attempt to reach a node. Returns false at once if it is down, or has had its time. */
    boolean awaitRetry(String nodeId) throws InterruptedException {
        if (state.current().node(nodeId).filter(node -> node.getState() == NodeState.NODE_STATE_READY).isEmpty()
                || deadlinesByNode.computeIfAbsent(nodeId, _ -> Deadline.after(GRACE)).isExpired()) {
            return false;
        }
        Thread.sleep(RETRY_DELAY);
        return true;
    }
}
