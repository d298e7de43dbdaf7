package dev.mure.manager.api.control.stack;

import com.google.protobuf.util.Timestamps;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.stack.DeploymentChanges;
import dev.mure.manager.operations.stack.JobWarnings;
import dev.mure.manager.operations.stack.StackMembers;
import dev.mure.manager.operations.stack.StackRollbacks;
import dev.mure.manager.planning.certificates.DomainUrls;
import dev.mure.manager.planning.explain.model.PassedSlotText;
import dev.mure.manager.planning.explain.progress.LostTimes;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.explain.releases.DowngradeAdvice;
import dev.mure.manager.planning.explain.services.HealthCheckCauses;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.rollback.KeptUpgrades;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ChangedServices;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.planning.stack.steps.ReadySteps.StepWait;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.planning.stack.steps.StepStatus;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ServiceMessage;
import dev.mure.v1.Domain;
import dev.mure.v1.ListStackDeploymentsResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.StackView;
import dev.mure.v1.TrafficVerdict;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Builds the API views of stacks. */
public final class StackViews {

    private final ClusterState state;
    private final long nowMillis;
    private final Map<String, SortedSet<String>> services = new HashMap<>();
    private final Map<String, NamedObject> stacks = new HashMap<>();

    public StackViews(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        for (Service service : state.services()) {
            StackLabel.stackOf(service.getLabelsList()).filter(_ -> !service.getRemoved())
                    .ifPresent(stack -> services.computeIfAbsent(stack, _ -> new TreeSet<>()).add(service.getName()));
        }
        state.objects(KindCase.STACK).stream().filter(object -> !object.getStack().getRemoved())
                .forEach(object -> stacks.put(object.getName(), object));
    }

    /** Returns the names of the stacks that have services or are about to. */
    public Stream<String> names() {
        return Stream.concat(services.keySet().stream(), stacks.entrySet().stream()
                .filter(stack -> StackStates.isInProgress(stack.getValue().getStack().getRollout()))
                .map(Map.Entry::getKey));
    }

    /**
     * Checks that a stack exists. One whose first deployment was rolled back is not listed, but can be requested by
     * name to see the reason.
     */
    void requireExists(String name) throws RejectedException {
        if (!services.containsKey(name) && !stacks.containsKey(name)) {
            throw StackMembers.notFound(name);
        }
    }

    /** Returns the stack's deployments; none if only Docker's clients have deployed it. */
    public ListStackDeploymentsResponse history(String name) throws RejectedException {
        requireExists(name);
        Stack stack = stacks.getOrDefault(name, NamedObject.getDefaultInstance()).getStack();
        StackHistory history = new StackHistory(state, stack);
        Optional<StackDeployment> current = history.completed().stream().findFirst();
        ListStackDeploymentsResponse.Builder response = ListStackDeploymentsResponse.newBuilder();
        for (StackDeployment deployment : stack.getHistoryList().reversed()) {
            response.addDeploymentsBuilder().setDeployment(deployment.toBuilder().clearServices().clearChanges())
                    .setCurrent(current.equals(Optional.of(deployment)))
                    .setFailedRequests(history.failedRequests(deployment).orElse(""))
                    .addAllChanges(DeploymentChanges.of(history, deployment))
                    .setUnavailable(history.unavailable(deployment).orElse(""));
        }
        return response.build();
    }

    public StackView view(String name) {
        NamedObject object = stacks.getOrDefault(name, NamedObject.getDefaultInstance());
        Stack stack = object.getStack();
        StackRollout rollout = stack.getRollout();
        StackRollbacks rollbacks = new StackRollbacks(state, object);
        Optional<StackRollout> rollback = StackStates.rollbackTarget(stack)
                .filter(_ -> !rollbacks.isAlreadyRolledBack(nowMillis))
                .map(deployment -> new KeptUpgrades(state, rollbacks.undoing(deployment, Optional.empty())).apply());
        StackView.Builder view = summary(rollout).setName(name).setCanRollBack(rollback.isPresent())
                .addAllWarnings(JobWarnings.of(state, rollout, nowMillis))
                .addAllWarnings(StackStates.rollbackWarnings(rollout))
                .addAllChangedByHand(ChangedServices.of(state, object))
                .setAdvice(DowngradeAdvice.describe(state, rollout));
        rollback.ifPresent(target -> view.addAllRollbackTargets(StackRollbackPlan.describeTargets(state, target)));
        SortedMap<String, StepStatus> statuses = StepEvaluator.evaluate(state, rollout, nowMillis);
        ReadySteps readySteps = new ReadySteps(state, rollout, nowMillis);
        SortedSet<String> withoutStep = new TreeSet<>(services.getOrDefault(name, Collections.emptySortedSet()));
        for (StackStep step : rollout.getStepsList()) {
            if (step.getProgress() == Progress.DONE) {
                state.serviceByName(step.getServiceName())
                        .flatMap(service -> HealthCheckCauses.redirectWarning(state, service))
                        .ifPresent(warning -> view.addWarnings(ServiceMessage.about(step.getServiceName(), warning)));
            }
            if (withoutStep.remove(step.getServiceName()) || ReadySteps.isUnfinished(step)) {
                StackServiceView.Builder service = stepView(rollout, step);
                if (step.getProgress() == Progress.WAITING) {
                    readySteps.waitOf(step).ifPresent(wait -> setWait(service.setWaitReason(wait.reason()),
                            Gate.GATE_UNSPECIFIED, describe(step, wait)));
                }
                Optional.ofNullable(statuses.get(step.getServiceName())).filter(status -> !status.message().isEmpty())
                        .ifPresent(status -> setWait(service, status.gate(), status.message()));
                state.serviceByName(step.getServiceName())
                        .ifPresent(found -> addProgress(rollout, step, found, service));
                view.addServices(service);
            }
        }
        withoutStep.forEach(service -> view.addServices(viewWithCounts(service)));
        if (!statuses.isEmpty()
                && statuses.values().stream().allMatch(status -> status.kind() == StepStatus.Kind.PAUSED)) {
            view.setState(RolloutState.ROLLOUT_STATE_PAUSED)
                    .setMessage(statuses.firstKey() + ": " + statuses.sequencedValues().getFirst().message());
        }
        return view.build();
    }

    private StackServiceView.Builder stepView(StackRollout rollout, StackStep step) {
        StackServiceView.Builder view = viewWithCounts(step.getServiceName());
        verdict(step).ifPresent(view::setVerdict);
        rolloutOf(rollout, step).ifPresent(update -> {
            LostTimes.of(state, update).ifPresent(view::setLostTime);
            view.setPassedSlots(PassedSlotText.of(state, update));
        });
        state.serviceByName(step.getServiceName()).filter(_ -> step.getTouched())
                .flatMap(changed -> ServingRecords.currentFailure(state, changed))
                .ifPresent(view::setFailedRequests);
        boolean mayStay = StackStates.isRollback(rollout) && StackRollbackPlan.isUnfinishedJob(state, step);
        return view.addAllDependsOn(step.getDependsOnList())
                .setProgress(step.getProgress())
                .setGoes(step.getGoes() && ReadySteps.isUnfinished(step) && !mayStay);
    }

    private void addProgress(StackRollout rollout, StackStep step, Service service, StackServiceView.Builder view) {
        if (step.getProgress() == Progress.UNDER_WAY && !step.getGoes()) {
            RolloutViews.Brief brief = new RolloutViews(state, nowMillis).brief(service);
            brief.updatedSlots().ifPresent(view::setUpdatedSlots);
            brief.firstWait().filter(wait -> wait.getGate() != Gate.PAUSE)
                    .ifPresent(wait -> view.setWait(wait).setMessage(brief.line()));
            new ServiceViews(state).crashedTask(service, nowMillis).ifPresent(view::setCrashedTask);
        }
        if (step.getTouched() && !StackStates.isInProgress(rollout)) {
            state.currentRevision(service).ifPresent(revision -> view.getDeployedBuilder()
                    .setImage(revision.getTask().getContainer().getImage()).setJob(service.hasJob()));
            for (Domain domain : service.getEndpoint().getDomainsList()) {
                if (domain.getRedirect().isEmpty() && !domain.getName().startsWith("*")) {
                    view.getDeployedBuilder().addUrls(new DomainUrls(state).of(domain));
                }
            }
        }
    }

    private Optional<TrafficVerdict> verdict(StackStep step) {
        return state.serviceByName(step.getServiceName()).flatMap(service -> state.rollout(service.getId()))
                .filter(update -> step.getTouched() && step.getBefore().getRevision() != step.getRevision()
                        && update.hasVerdict() && update.getVerdict().getRevision() == step.getRevision())
                .map(Rollout::getVerdict);
    }

    private Optional<Rollout> rolloutOf(StackRollout deployment, StackStep step) {
        return state.serviceByName(step.getServiceName()).flatMap(service -> state.rollout(service.getId()))
                .filter(update -> Timestamps.compare(update.getStartedAt(), deployment.getStartedAt()) >= 0);
    }

    private static String describe(StackStep step, StepWait wait) {
        String names = String.join(", ", wait.services());
        return "waits for " + switch (wait.reason()) {
            case OTHER_STEPS, WAIT_REASON_UNSPECIFIED, UNRECOGNIZED -> names;
            case DEPENDENCY_HEALTH -> names + " to pass a regular health check";
            case DEPENDENT_STOP -> names + " to stop";
            case RUNNING_JOB ->
                    (names.equals(step.getServiceName()) ? "its current run" : "job " + names) + " to finish";
        };
    }

    private static void setWait(StackServiceView.Builder view, Gate gate, String words) {
        view.setMessage(words).getWaitBuilder().setGate(gate).setWords(words);
    }

    private static StackView.Builder summary(StackRollout rollout) {
        StackView.Builder view = StackView.newBuilder()
                .setRolloutIndex(rollout.getIndex())
                .setState(rollout.getState())
                .setMessage(rollout.getMessage())
                .setAuthor(rollout.getAuthor())
                .setFailedService(rollout.getFailedService())
                .setAborted(rollout.getAborted());
        if (rollout.hasStartedAt()) {
            view.setStartedAt(rollout.getStartedAt());
        }
        if (rollout.hasFailure()) {
            view.setFailure(rollout.getFailure());
        }
        if (rollout.hasEndedAt()) {
            view.setEndedAt(rollout.getEndedAt());
        }
        return view;
    }

    private StackServiceView.Builder viewWithCounts(String name) {
        StackServiceView.Builder view = StackServiceView.newBuilder().setName(name);
        state.serviceByName(name).filter(service -> !ScheduledRuns.isIdle(service)).ifPresent(service -> {
            ServiceView serviceView = new ServiceViews(state).service(service);
            view.setGoodTasks(service.hasJob() ? serviceView.getCompletedTasks() : serviceView.getRunningTasks())
                    .setDesiredTasks(service.hasGlobal()
                            ? serviceView.getDesiredTasks() + serviceView.getCompletedTasks()
                            : service.getReplicated().getReplicas());
        });
        return view;
    }
}
