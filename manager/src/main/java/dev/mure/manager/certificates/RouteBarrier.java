package dev.mure.manager.certificates;

import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits until the nodes have acknowledged the routes that carry a challenge. */
record RouteBarrier(Supplier<ClusterState> state, RouteAcks acks) {

    private static final Logger log = LoggerFactory.getLogger(RouteBarrier.class);

    /** One unresponsive node must not keep a name from its certificate; the name may not even lead to that node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** Returns when all nodes that serve domains have the routes of the given state index, or after a timeout. */
    void await(long index) throws InterruptedException {
        long start = System.nanoTime();
        for (List<String> lagging = lagging(index); !lagging.isEmpty(); lagging = lagging(index)) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                log.warn("Challenge not acknowledged; continuing without nodes {}", lagging);
                return;
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private List<String> lagging(long index) {
        return state.get().nodes().stream()
                .filter(node -> NodeConditions.receivesRoutes(node) && DomainPorts.canServe(node))
                .filter(node -> acks.ackedIndex(node) < index).map(Node::getName).toList();
    }
}
