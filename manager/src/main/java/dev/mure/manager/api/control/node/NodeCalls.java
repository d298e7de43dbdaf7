package dev.mure.manager.api.control.node;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.DrainSurvey;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.Forecaster.DryRun;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.forecast.DrainRisks;
import dev.mure.manager.planning.forecast.NodeForecast;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Node;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import io.grpc.StatusException;
import java.util.Comparator;
import java.util.List;

/** Handles the Control API calls for nodes. */
public final class NodeCalls implements ControlMethods.MethodGroup {

    private final Decisions decisions;
    private final NodeViews views;
    private final KnownLeader leadership;
    private final Membership membership;
    private final VoterRemoval voterRemoval;
    private final DrainSurvey drainSurvey;
    private final NodePlans plans;

    /**
     * Creates the handlers.
     *
     * @param membership used when a node is removed or changes its role
     * @param leaveSwarm used when this manager is demoted
     */
    public NodeCalls(Decisions decisions, Forecaster forecaster, NodeViews views, KnownLeader leadership,
            Membership membership,
            LeaveSwarm leaveSwarm, DrainSurvey drainSurvey) {
        this.views = views;
        this.decisions = decisions;
        this.leadership = leadership;
        this.membership = membership;
        this.voterRemoval = new VoterRemoval(decisions, membership, leaveSwarm);
        this.drainSurvey = drainSurvey;
        this.plans = new NodePlans(forecaster, leadership, drainSurvey);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.blockingList(ControlGrpc.getListNodesMethod(), (request, state) -> views.list(state, request));
        methods.unary(ControlGrpc.getUpdateNodeMethod(), this::update);
        methods.unary(ControlGrpc.getPlanNodeUpdateMethod(), request -> plans.plan(request.getUpdate()));
        methods.unary(ControlGrpc.getRemoveNodeMethod(), request -> {
            RemoveNode removal = new RemoveNode(request, membership, leadership);
            return voterRemoval.run(new IdempotentRequest<>(ControlGrpc.getRemoveNodeMethod(), request),
                    (pending, _) -> DecisionResult.unchanged(removal.votes(pending)), removal,
                    LeaderForwarding.timeLeft());
        });
    }

    private UpdateNodeResponse update(UpdateNodeRequest request) throws RejectedException, NotLeadingException,
            OutcomeUnknownException, StatusException, InterruptedException {
        IdempotentRequest<UpdateNodeResponse> idempotent =
                new IdempotentRequest<>(ControlGrpc.getUpdateNodeMethod(), request);
        Decision<UpdateNodeResponse> update = drainSurvey.extend(new UpdateNode(request), request);
        if (request.getRole() != CertificateRole.CERTIFICATE_ROLE_WORKER) {
            return idempotent.commit(decisions, update, LeaderForwarding.timeLeft());
        }
        return voterRemoval.run(idempotent, (pending, now) -> {
            String nodeId = update.decide(pending, now).response().getId();
            return DecisionResult.unchanged(new VoterRemoval.Votes(nodeId, membership.votersOf(nodeId)));
        }, update, LeaderForwarding.timeLeft());
    }

    /** Predicts the effect on a node's tasks if the node is drained or its labels change. */
    private record NodePlans(Forecaster forecaster, KnownLeader leadership, DrainSurvey drainSurvey) {

        PlanNodeUpdateResponse plan(UpdateNodeRequest update)
                throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
            DryRun<UpdateNodeResponse> dryRun = forecaster.dryRun(drainSurvey.extend(new UpdateNode(update), update));
            ClusterState state = dryRun.state();
            NodeForecast forecast =
                    forecaster.simulate(canContinue -> NodeForecast.of(state, dryRun.result().response().getId(),
                            dryRun.result().mutations(), dryRun.nowMillis(), canContinue));
            BindLocator binds = new BindLocator(state);
            PlanNodeUpdateResponse.Builder plan = PlanNodeUpdateResponse.newBuilder()
                    .addAllTasks(forecast.departures()
                            .stream()
                            .map(departure -> toPlannedDeparture(state, forecast, binds, departure))
                            .sorted(Comparator.comparing(PlannedDeparture::getServiceName)
                                    .thenComparingInt(PlannedDeparture::getSlot))
                            .toList())
                    .setUnchanged(dryRun.result().mutations().stream()
                            .noneMatch(mutation -> mutation.hasPutNode() || mutation.hasEnrolNode()))
                    .setIndex(state.index());
            forecast.durationMillis().ifPresent(millis -> plan.setEstimate(Durations.fromMillis(millis)));
            if (update.getAvailability() == Node.Availability.DRAIN) {
                plan.addAllRisks(DrainRisks.of(state, state.node(dryRun.result().response().getId()).orElseThrow(),
                        forecast,
                        id -> leadership.leaderId().filter(id::equals).isPresent() || leadership.isInContactWith(id)));
            }
            return plan.build();
        }

        private static PlannedDeparture toPlannedDeparture(ClusterState state, NodeForecast forecast,
                BindLocator binds, NodeForecast.Departure departure) {
            Task task = departure.task();
            List<String> leftBehind = departure.fate() == PlannedDeparture.Fate.STRANDED
                    ? List.of()
                    : binds.pathsLeftBehind(task, task.getNodeId(), departure.toNodeId());
            return PlannedDeparture.newBuilder()
                    .addAllPathsLeftBehind(leftBehind.stream()
                            .map(path -> ExpandedSpec.expand(state, task, path)).toList())
                    .setServiceName(state.service(task.getServiceId()).map(Service::getName).orElse(""))
                    .setSlot(task.getSlot())
                    .setName(SlotName.of(state, task))
                    .setFate(departure.fate())
                    .setToNodeName(state.node(departure.toNodeId()).map(Node::getName).orElse(""))
                    .setReason(departure.reason())
                    .setStopsService(forecast.stoppedServiceIds().contains(task.getServiceId()))
                    .build();
        }
    }
}
