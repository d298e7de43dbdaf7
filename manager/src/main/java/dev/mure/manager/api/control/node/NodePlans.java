package dev.mure.manager.api.control.node;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.Forecaster.DryRun;
import dev.mure.manager.planning.explain.SlotName;
import dev.mure.manager.planning.forecast.NodeForecast;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.util.Comparator;

/** Predicts the effect on a node's tasks if the node is drained or its labels change. */
record NodePlans(Forecaster forecaster) {

    PlanNodeUpdateResponse plan(UpdateNodeRequest update)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        DryRun<UpdateNodeResponse> dryRun = forecaster.dryRun(new UpdateNode(update));
        ClusterState state = dryRun.state();
        NodeForecast forecast =
                forecaster.simulate(canContinue -> NodeForecast.of(state, dryRun.result().response().getId(),
                        dryRun.result().mutations(), dryRun.nowMillis(), canContinue));
        PlanNodeUpdateResponse.Builder plan = PlanNodeUpdateResponse.newBuilder()
                .addAllTasks(forecast.departures()
                        .stream()
                        .map(departure -> toPlannedDeparture(state, departure))
                        .sorted(Comparator.comparing(PlannedDeparture::getServiceName)
                                .thenComparingInt(PlannedDeparture::getSlot))
                        .toList())
                .setIndex(state.index());
        forecast.durationMillis().ifPresent(millis -> plan.setEstimate(Durations.fromMillis(millis)));
        return plan.build();
    }

    private static PlannedDeparture toPlannedDeparture(ClusterState state, NodeForecast.Departure departure) {
        return PlannedDeparture.newBuilder()
                .setServiceName(state.service(departure.task().getServiceId()).map(Service::getName).orElse(""))
                .setSlot(departure.task().getSlot())
                .setName(SlotName.of(state, departure.task()))
                .setFate(departure.fate())
                .setToNodeName(state.node(departure.toNodeId()).map(Node::getName).orElse(""))
                .setReason(departure.reason())
                .build();
    }
}
