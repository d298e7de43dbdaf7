package dev.mure.manager.simulator;

import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.token.ServiceTokens;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Random;

/** Simulates a user who plans a rollback, and requests it with the plan's token after other users have acted. */
final class PlannedRollbacks {
    private final Simulation simulation;
    private final Random random;

    PlannedRollbacks(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new Random(seed * 59);
    }

    void schedule(long untilMillis) {
        for (long at = random.nextInt(20_000); at + 3_000 < untilMillis; at += random.nextInt(20_000)) {
            simulation.timeline().after(at,
                    () -> simulation.withLeader(leader -> plan(leader.pending(), leader.clock())));
        }
    }

    private void plan(ClusterState state, long nowMillis) {
        List<Service> services = state.services().stream().filter(service -> !service.hasJob()).toList();
        if (services.isEmpty()) {
            return;
        }
        Service service = services.get(random.nextInt(services.size()));
        RollbackServiceRequest request = RollbackServiceRequest.newBuilder().setService(service.getId()).build();
        try {
            DecisionResult<RollbackServiceResponse> plan = new RollbackService(request).decide(state, nowMillis);
            Decision<RollbackServiceResponse> write = ServiceTokens.rollback(request)
                    .require(ServiceTokens.rollback(request).issue(state, plan, nowMillis),
                            new RollbackService(request));
            simulation.timeline().after(random.nextInt(3_000),
                    () -> simulation.requestIfAccepted(checked(write, service, plan.response().getRevision())));
        } catch (RejectedException e) {
            simulation.trace().log(() -> "no plan: " + e.getMessage());
        }
    }

    private static Decision<RollbackServiceResponse> checked(Decision<RollbackServiceResponse> write, Service planned,
            long target) {
        return (state, nowMillis) -> {
            try {
                DecisionResult<RollbackServiceResponse> result = write.decide(state, nowMillis);
                Invariant.TOKEN_PINS_REVISIONS.check(
                        state.service(planned.getId()).orElseThrow().getRevision() == planned.getRevision()
                                && result.response().getRevision() == target,
                        "a rollback differs from its plan", planned.getId(), target, result.response());
                return result;
            } catch (RejectedException e) {
                Coverage.record("refused token");
                throw e;
            }
        };
    }
}
