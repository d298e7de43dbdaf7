package dev.mure.manager.operations.receiver;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RemoveReceiverResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Removes a receiver, and with the last one the queue and the tracked problems. */
public record RemoveReceiver(String name) implements Decision<RemoveReceiverResponse> {
    @Override
    public DecisionResult<RemoveReceiverResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(NotificationQueue.remove(ReceiverLookup.find(pending, name).getId()));
        mutations.addAll(removeQueueIfLast(pending, name));
        return new DecisionResult<>(mutations, Optional.empty(),
                RemoveReceiverResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }

    /** Returns the mutations that remove the queue, if no other receiver than the named one gets notifications. */
    static List<Mutation> removeQueueIfLast(ClusterState state, String name) {
        for (NamedObject other : NotificationQueue.receivers(state)) {
            if (!other.getName().equalsIgnoreCase(name) && !NotificationQueue.isHeartbeat(other.getReceiver())) {
                return List.of();
            }
        }
        return NotificationQueue.removeAll(state);
    }
}
