package dev.mure.manager.api.control.service;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.Forecaster.Trial;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.Difference;
import dev.mure.v1.Node;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedSlot;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.List;
import java.util.Locale;

/**
 * Predicts the effect of a service update, a rollback or a rollout control action. A request that would be rejected is
 * rejected with the same reason.
 */
final class UpdatePlans {

    private final Forecaster forecasts;
    private final ImageResolver images;

    UpdatePlans(Forecaster forecasts, ImageResolver images) {
        this.forecasts = forecasts;
        this.images = images;
    }

    PlanUpdateResponse plan(UpdateServiceRequest update)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Trial<UpdateServiceResponse> trial = forecasts.trial(new UpdateService(update, images.of(update)));
        UpdateServiceResponse answer = trial.decided().answer();
        Service service = trial.state().service(answer.getId()).orElseThrow();
        ServiceSpec wanted = ResolvedSpec.of(trial.state(), answer.getId(), update.getSpec());
        return forecast(trial, answer.getId())
                .setEffect(answer.getEffect())
                .setRevision(answer.getRevision())
                .addAllDifferences(UpdateDifferences.of(trial.state(), service, wanted, trial.decided().mutations()))
                .addAllChanges(UpdateDifferences.asData(trial.state(), service, wanted, trial.decided().mutations()))
                .addAllWarnings(answer.getWarningsList())
                .build();
    }

    PlanUpdateResponse plan(PlanRolloutRequest request)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        return switch (request.getChangeCase()) {
            case CONTROL -> {
                Trial<ControlRolloutResponse> trial = forecasts.trial(new ControlRollout(request.getControl()));
                yield steered(trial, trial.decided().answer().getServiceId(), trial.decided().answer().getRevision());
            }
            case ROLLBACK -> {
                Trial<RollbackServiceResponse> trial = forecasts.trial(new RollbackService(request.getRollback()));
                yield steered(trial, trial.decided().answer().getId(), trial.decided().answer().getRevision());
            }
            case CHANGE_NOT_SET ->
                    throw new RejectedException(RejectedException.Kind.INVALID, "change: say what is to be planned: control or rollback");
        };
    }

    private PlanUpdateResponse steered(Trial<?> trial, String serviceId, long revision) throws InterruptedException {
        ClusterState state = trial.state();
        long current = state.service(serviceId).orElseThrow().getRevision();
        List<Difference> changes = UpdateDifferences.between(state, state.revision(serviceId, current).orElseThrow(),
                state.revision(serviceId, revision).orElseThrow());
        return forecast(trial, serviceId)
                .setEffect(revision != current
                        ? Effect.NEW_REVISION
                        : trial.decided().mutations().isEmpty() ? Effect.UNCHANGED : Effect.RESUMED)
                .setRevision(revision)
                .addAllDifferences(changes.stream().map(SpecDifference::line).toList())
                .addAllChanges(changes)
                .build();
    }

    private PlanUpdateResponse.Builder forecast(Trial<?> trial, String serviceId) throws InterruptedException {
        ClusterState state = trial.state();
        Forecast forecast = forecasts.ahead(
                mayGoOn -> Forecast.of(state, serviceId, trial.decided().mutations(), trial.nowMillis(), mayGoOn));
        PlanUpdateResponse.Builder plan = PlanUpdateResponse.newBuilder()
                .setPeakExtraTasks(forecast.peakExtraTasks())
                .addAllBlockers(forecast.blockers())
                .setSlotsLeftOut(forecast.slotsLeftOut())
                .setSlotsStaying(forecast.slotsStaying())
                .setIndex(state.index());
        forecast.waves().forEach(wave -> plan.addWaves(wave(state, wave)));
        if (forecast.shutdownDelayMillis() > 0) {
            plan.setShutdownDelay(Durations.fromMillis(forecast.shutdownDelayMillis()));
        }
        forecast.durationMillis().ifPresent(millis -> plan.setEstimate(Durations.fromMillis(millis)));
        return plan;
    }

    private static PlannedWave wave(ClusterState state, Forecast.Wave wave) {
        PlannedWave.Builder planned = PlannedWave.newBuilder();
        for (Forecast.Move move : wave.moves()) {
            planned.addSlots(PlannedSlot.newBuilder()
                    .setSlot(move.slot())
                    .setFromNodeName(nodeName(state, move.fromNodeId()))
                    .setToNodeName(nodeName(state, move.toNodeId()))
                    .setOrder(move.order()));
        }
        if (wave.pause() != Forecast.Pause.NONE) {
            planned.setPause(wave.pause().name().toLowerCase(Locale.ROOT));
        }
        return planned.build();
    }

    private static String nodeName(ClusterState state, String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
