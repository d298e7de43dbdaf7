package dev.mure.manager.operations.service;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.host.HostAccess;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/**
 * Refuses a request whose service would run without an {@linkplain HostAccess#essentialSettings essential setting}.
 * Rollbacks and imports are not checked, and go ahead without it.
 */
public final class HostAccessCheck {

    private HostAccessCheck() {}

    /** Extends the creation or update of a service. */
    public static <R> Decision<R> forService(Decision<R> decision, ServiceSpec spec) {
        return (pending, nowMillis) -> {
            requireApplicable(pending, spec);
            return decision.decide(pending, nowMillis);
        };
    }

    public static void requireApplicable(ClusterState state, ServiceSpec spec) throws RejectedException {
        List<String> settings = HostAccess.essentialSettings(spec.getTask());
        if (!settings.isEmpty() && !HostAccessPolicy.isEnabled(state)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, String.join(", ", settings)
                    + " cannot be applied, because host access is disabled: delete the key or flag to run without it,"
                    + " or have an admin run '" + HostAccess.ENABLE_COMMAND + "'");
        }
    }
}
