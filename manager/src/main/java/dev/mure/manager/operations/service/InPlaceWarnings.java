package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.scheduler.InPlaceUpdates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.UnaryOperator;

/** Adds the warnings of {@link InPlaceUpdates} to a response. Wraps a decision that includes its survey of paths. */
public final class InPlaceWarnings {

    private InPlaceWarnings() {}

    /**
     * Extends a decision that changes the services with these specs.
     *
     * @param laterSteps applies the changes that the decision has only scheduled
     */
    public static <R extends Message> Decision<R> extend(Decision<R> decision, Collection<ServiceSpec> specs,
            UnaryOperator<ClusterState> laterSteps) {
        if (specs.stream().allMatch(spec -> BindSources.writable(spec.getTask()).isEmpty())) {
            return decision;
        }
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            if (result.mutations().isEmpty()) {
                return result;
            }
            ClusterState after = laterSteps.apply(NextState.of(pending, result.mutations(), nowMillis));
            List<String> warnings = new ArrayList<>();
            for (ServiceSpec spec : specs) {
                long before = pending.serviceByName(spec.getName()).map(Service::getRevision).orElse(0L);
                after.serviceByName(spec.getName()).filter(service -> service.getRevision() != before)
                        .flatMap(service -> InPlaceUpdates.predict(after, service, nowMillis)).ifPresent(warnings::add);
            }
            return ExtendedResult.of(pending, result, result.mutations(), warnings);
        };
    }
}
