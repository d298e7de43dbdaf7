package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.Node;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that {@link AffectedSessions} misses nothing: once each node's session has compared what was selected for it,
 * a full comparison has nothing left to send.
 */
public final class SessionWakeUpInvariant {

    /** What a session has sent. */
    private static final class Sent {

        private final String nodeId;
        private final NodeAssignments assignments;
        private final SessionVolumeOrders orders = new SessionVolumeOrders();
        private List<Object> membership = List.of();

        Sent(ClusterState state, String nodeId) {
            this.nodeId = nodeId;
            assignments = new NodeAssignments(nodeId);
            compareAll(state);
        }

        List<Object> compareAll(ClusterState state) {
            List<Object> messages = new ArrayList<>(assignments.changes(state));
            orders.takeUnsent(state, nodeId).ifPresent(messages::add);
            List<Object> current = List.of(DesiredMembership.managers(state), DesiredMembership.of(state, nodeId));
            if (!current.equals(membership)) {
                membership = current;
                messages.add(current);
            }
            return messages;
        }
    }

    private final Map<String, Sent> byNode = new HashMap<>();
    private final int transactionsPerChange;
    private ClusterState seen = ClusterState.empty();
    private StateDelta unseen = StateDelta.NONE;

    /** @param transactionsPerChange more than 1 for a dispatcher that lags, and so gets merged changes */
    public SessionWakeUpInvariant(int transactionsPerChange) {
        this.transactionsPerChange = transactionsPerChange;
    }

    public void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        unseen = unseen.merge(Applier.applyAhead(before, transaction).delta());
        if (after.index() % transactionsPerChange != 0) {
            return;
        }
        AffectedSessions affected = AffectedSessions.of(seen, after, unseen);
        for (Node node : after.nodes()) {
            Sent sent = byNode.computeIfAbsent(node.getId(), id -> new Sent(after, id));
            if (affected.isAll() || affected.nodeIds().contains(node.getId())) {
                sent.compareAll(after);
                continue;
            }
            Set<String> taskIds = affected.taskIdsByNode().get(node.getId());
            if (taskIds != null) {
                sent.assignments.changes(after, taskIds);
            }
            assertThat(sent.compareAll(after))
                    .as(() -> "messages for which " + node.getId() + " is not woken at " + after.index() + " by "
                            + unseen)
                    .isEmpty();
        }
        seen = after;
        unseen = StateDelta.NONE;
    }
}
