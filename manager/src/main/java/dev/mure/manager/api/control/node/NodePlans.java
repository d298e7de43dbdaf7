package dev.mure.manager.api.control.node;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.Forecaster.Trial;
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
record NodePlans(Forecaster forecasts) {

    PlanNodeUpdateResponse plan(UpdateNodeRequest update)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Trial<UpdateNodeResponse> trial = forecasts.trial(new UpdateNode(update));
        ClusterState state = trial.state();
        NodeForecast forecast = forecasts.ahead(mayGoOn -> NodeForecast.of(state, trial.decided().answer().getId(),
                trial.decided().mutations(), trial.nowMillis(), mayGoOn));
        PlanNodeUpdateResponse.Builder plan = PlanNodeUpdateResponse.newBuilder()
                .addAllTasks(forecast.departures()
                        .stream()
                        .map(departure -> planned(state, departure))
                        .sorted(Comparator.comparing(PlannedDeparture::getServiceName)
                                .thenComparingInt(PlannedDeparture::getSlot))
                        .toList())
                .setIndex(state.index());
        forecast.durationMillis().ifPresent(millis -> plan.setEstimate(Durations.fromMillis(millis)));
        return plan.build();
    }

    private static PlannedDeparture planned(ClusterState state, NodeForecast.Departure departure) {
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
