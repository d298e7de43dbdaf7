package dev.mure.manager.api.control.service;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.Forecaster.DryRun;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.ResolvedSpec;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.operations.stack.StackDryRun;
import dev.mure.manager.operations.stack.StackRollbacks;
import dev.mure.manager.operations.token.ServiceTokens;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.orchestrator.OutdatedSlots;
import dev.mure.manager.planning.orchestrator.SurplusSlots;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.Difference;
import dev.mure.v1.MountClass;
import dev.mure.v1.Node;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedSlot;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.RestartSlotRequest;
import dev.mure.v1.RestartSlotResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Predicts the effect of a service update, a rollback or a rollout control action. A request that would be rejected is
 * rejected with the same reason.
 */
final class UpdatePlans {

    private final Forecaster forecaster;
    private final IdSource ids;
    private final ControlMethods.WriteHandler<UpdateServiceRequest, UpdateServiceResponse> updates;

    UpdatePlans(Forecaster forecaster, IdSource ids,
            ControlMethods.WriteHandler<UpdateServiceRequest, UpdateServiceResponse> updates) {
        this.forecaster = forecaster;
        this.ids = ids;
        this.updates = updates;
    }

    PlanUpdateResponse plan(UpdateServiceRequest update, boolean showValues)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        DryRun<UpdateServiceResponse> dryRun =
                forecaster.dryRun(Decision.prepare(() -> updates.decision(update)));
        UpdateServiceResponse response = dryRun.result().response();
        Service service = dryRun.state().service(response.getId()).orElseThrow();
        ServiceSpec requested = ResolvedSpec.of(dryRun.state(), response.getId(), update.getSpec());
        UpdateDifferences differences = new UpdateDifferences(showValues);
        return forecast(dryRun, response.getId())
                .setPlanToken(dryRun.token(ServiceTokens.update(update.getService())))
                .setEffect(response.getEffect())
                .setLookupError(response.getLookupError())
                .setRevision(response.getRevision())
                .addAllDifferences(
                        differences.asLines(dryRun.state(), service, requested, dryRun.result().mutations()))
                .addAllChanges(
                        differences.asData(dryRun.state(), service, requested, dryRun.result().mutations()))
                .addAllWarnings(response.getWarningsList())
                .build();
    }

    PlanUpdateResponse plan(PlanRolloutRequest request)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        UpdateDifferences differences = new UpdateDifferences(request.getShowValues());
        return switch (request.getChangeCase()) {
            case CONTROL -> {
                DryRun<ControlRolloutResponse> dryRun = forecaster.dryRun(new ControlRollout(request.getControl()));
                yield planControlAction(dryRun, dryRun.result().response().getServiceId(),
                        dryRun.result().response().getRevision(), differences).toBuilder()
                        .setPlanToken(dryRun.token(ServiceTokens.control(request.getControl()))).build();
            }
            case ROLLBACK -> {
                RollbackService rollback = new RollbackService(request.getRollback());
                DryRun<RollbackServiceResponse> dryRun = forecaster.dryRun(rollback);
                RollbackServiceResponse response = dryRun.result().response();
                Service service = dryRun.state().service(response.getId()).orElseThrow();
                Optional<Revision> target = dryRun.state().revision(response.getId(), response.getRevision());
                yield planControlAction(dryRun, response.getId(), response.getRevision(), differences).toBuilder()
                        .setPreviousRelease(
                                target.flatMap(found -> rollback.previousRelease(dryRun.state(), service, found))
                                        .map(Revision::getNumber).orElse(0L))
                        .setPlanToken(dryRun.token(ServiceTokens.rollback(request.getRollback())))
                        .setUndoesRollback(response.getUndoesRollback())
                        .addAllWarnings(response.getWarningsList())
                        .build();
            }
            case RESTART -> planRestart(request.getRestart());
            case CHANGE_NOT_SET ->
                    throw new RejectedException(RejectedException.Kind.INVALID,
                            "change: specify what to plan: control, rollback or restart");
        };
    }

    private PlanUpdateResponse planRestart(RestartSlotRequest request)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        DryRun<RestartSlotResponse> dryRun = forecaster.dryRun(new RestartSlot(request.getSlot(), ids));
        RestartSlotResponse response = dryRun.result().response();
        return PlanUpdateResponse.newBuilder()
                .setEffect(response.getUnchanged() ? Effect.UNCHANGED : Effect.RESUMED)
                .setRevision(dryRun.state().service(response.getServiceId()).orElseThrow().getRevision())
                .setIndex(dryRun.state().index())
                .setPlanToken(dryRun.token(ServiceTokens.restart(request)))
                .build();
    }

    private PlanUpdateResponse planControlAction(DryRun<?> dryRun, String serviceId, long revision,
            UpdateDifferences differences)
            throws InterruptedException {
        ClusterState state = dryRun.state();
        Service service = state.service(serviceId).orElseThrow();
        long current = service.getRevision();
        ClusterState after = NextState.of(state, dryRun.result().mutations(), dryRun.nowMillis());
        // A rollback that keeps rotated content creates its target.
        Revision target = after.revision(serviceId, revision).orElseThrow();
        List<Difference> changes =
                differences.between(state, state.revision(serviceId, current).orElseThrow(), target);
        PlanUpdateResponse.Builder plan = forecast(dryRun, serviceId);
        StepEvaluator.stackFailedBy(after, service, dryRun.nowMillis())
                .ifPresent(stack -> plan.setStackRollback(new StackRollbacks(after, stack).planAfterFailure(service)));
        return plan.setEffect(revision != current
                ? Effect.NEW_REVISION
                : dryRun.result().mutations().isEmpty() ? Effect.UNCHANGED : Effect.RESUMED)
                .setRevision(revision)
                .addAllDifferences(changes.stream().map(SpecDifference::format).toList())
                .addAllChanges(changes)
                .build();
    }

    private PlanUpdateResponse.Builder forecast(DryRun<?> dryRun, String serviceId) throws InterruptedException {
        ClusterState state = dryRun.state();
        Forecast forecast = forecaster.simulate(
                canContinue -> Forecast.of(state, serviceId, dryRun.result().mutations(), dryRun.nowMillis(),
                        canContinue));
        PlanUpdateResponse.Builder plan = PlanUpdateResponse.newBuilder()
                .setPeakExtraTasks(forecast.peakExtraTasks())
                .addAllBlockers(forecast.blockers())
                .setSlotsLeftOut(forecast.slotsOmitted())
                .setSlotsStaying(forecast.slotsAfterPause())
                .setIndex(state.index());
        if (!forecast.passedSlots().isEmpty()) {
            plan.addWarnings(forecast.passedSlots() + ": the other slots would be replaced all the same");
        }
        ClusterState after = NextState.of(state, dryRun.result().mutations(), dryRun.nowMillis());
        Service service = after.service(serviceId).orElseThrow();
        Releases.change(state, after, service.getName()).ifPresent(plan::setRelease);
        List<MountClass> classes = VolumeClient.changed(after, service).mountClasses(after);
        plan.addAllMountClasses(classes).addAllExclusiveMounts(MountClasses.exclusiveTargets(classes));
        new SurplusSlots(after, service).plan().ifPresent(plan::setRemovedSlots);
        after.currentRevision(service).ifPresent(revision -> plan
                .setImage(revision.getTask().getContainer().getImage())
                .setResultingRelease(Releases.of(after, revision)));
        if (service.hasJob()) {
            new OutdatedSlots(after, service).plan().ifPresent(plan::setRerunSlots);
        }
        if (forecast.completes() && StepEvaluator.stackFailedBy(after, service, dryRun.nowMillis()).isEmpty()) {
            StackDryRun.after(after, service, dryRun.nowMillis()).ifPresent(plan::setStackContinuation);
        }
        forecast.waves().forEach(wave -> plan.addWaves(toPlannedWave(state, service, wave)));
        if (forecast.shutdownDelayMillis() > 0) {
            plan.setShutdownDelay(Durations.fromMillis(forecast.shutdownDelayMillis()));
        }
        forecast.durationMillis().ifPresent(millis -> plan.setEstimate(Durations.fromMillis(millis)));
        return plan;
    }

    private static PlannedWave toPlannedWave(ClusterState state, Service service, Forecast.Wave wave) {
        PlannedWave.Builder planned = PlannedWave.newBuilder();
        for (Forecast.Move move : wave.moves()) {
            planned.addSlots(PlannedSlot.newBuilder()
                    .setSlot(move.slot())
                    .setFromNodeName(nodeName(state, move.fromNodeId()))
                    .setToNodeName(nodeName(state, move.toNodeId()))
                    .setOrder(move.order())
                    .setPrimary(move.primary()));
        }
        if (!wave.shares().isEmpty()) {
            planned.setPause(wave.shares().stream().map(percent -> percent + " %")
                    .collect(Collectors.joining(", then ", "", " of the requests")));
        } else if (wave.pause() != Forecast.Pause.NONE) {
            planned.setPause(wave.pause().name().toLowerCase(Locale.ROOT));
        }
        boolean timed = wave.pause() == Forecast.Pause.CANARY || !wave.shares().isEmpty();
        return planned.setPauseEndsByItself(timed && Durations.toMillis(service.getUpdate().getCanaryWait()) > 0)
                .build();
    }

    private static String nodeName(ClusterState state, String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
