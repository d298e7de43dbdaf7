package dev.mure.manager.operations;

import dev.mure.manager.planning.quota.StateQuota;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;

/**
 * Refuses new services, secrets and configs while the state is at its quota. Only clients' requests are checked: the
 * steps of an admitted deployment and rollbacks use the same decisions, and must go on.
 */
public final class QuotaCheck {

    private QuotaCheck() {}

    /**
     * Returns a creation that is subject to the quota. Its own rejections come first, because a larger quota would not
     * help with them, and because some clients create an object in order to learn that it exists.
     *
     * @param kind for example {@code service}
     */
    public static <R> Decision<R> of(String kind, String name, Decision<R> creation) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = creation.decide(pending, nowMillis);
            requireRoom(pending, kind, name);
            return result;
        };
    }

    public static void requireRoom(ClusterState state, String kind, String name) throws RejectedException {
        StateQuota quota = StateQuota.of(state);
        if (quota.isFull()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, kind + " " + name
                    + " can't be created, because the cluster's state has reached its quota (" + quota.describe()
                    + "): remove unused services, secrets or configs, or run '" + quota.raiseCommand() + "'");
        }
    }
}
