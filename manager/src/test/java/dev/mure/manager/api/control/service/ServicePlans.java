package dev.mure.manager.api.control.service;

import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.UpdateServiceRequest;
import java.time.Duration;

/** Exposes the plans that a leader with this state would return to tests in other packages. */
public record ServicePlans(ClusterState state, long nowMillis) implements Decisions {

    public PlanUpdateResponse of(UpdateServiceRequest request) throws RejectedException {
        try {
            return plans().plan(request, false);
        } catch (NotLeadingException | OutcomeUnknownException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public PlanUpdateResponse of(PlanRolloutRequest request) throws RejectedException {
        try {
            return plans().plan(request);
        } catch (NotLeadingException | OutcomeUnknownException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A busy host must not cut a plan short. */
    private UpdatePlans plans() {
        return new UpdatePlans(new Forecaster(this, Duration.ofHours(1)), () -> "planned",
                request -> new UpdateService(request, ResolvedImage.NONE));
    }

    @Override
    public boolean isLeader() {
        return true;
    }

    @Override
    public <R> R commit(Decision<R> decision, Duration timeout) throws RejectedException {
        return decision.decide(state, nowMillis).response();
    }
}
