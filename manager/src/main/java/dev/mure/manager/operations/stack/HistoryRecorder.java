package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployedService;
import dev.mure.v1.Release;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackDeployment.Outcome;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Maintains the history of a stack's deployments, in the transactions that start and advance them. */
final class HistoryRecorder {

    private static final int MAX_DEPLOYMENTS = 10;
    private static final int MAX_IMAGES = 5;
    private static final int MAX_ERROR_CHARS = 300;
    private static final int MAX_HISTORY_BYTES = 128 << 10;
    /** The history gives way to the steps of a large stack, with which it shares a log entry. */
    private static final int MAX_STACK_BYTES = 768 << 10;

    private HistoryRecorder() {}

    /** Returns the history of the stack, with a deployment that is starting. */
    static List<StackDeployment> withNew(ClusterState state, String name, Stack stack, StackRollout starting,
            String message) {
        Stack.Builder recorded = stack.toBuilder();
        update(state, name, recorded); // An older leader may have ended the last deployment.
        List<StackDeployment> history = new ArrayList<>();
        for (StackDeployment deployment : recorded.getHistoryList()) {
            history.add(deployment.getOutcome() == Outcome.IN_PROGRESS
                    ? deployment.toBuilder().setOutcome(Outcome.SUPERSEDED).build()
                    : followRotations(state, stack, deployment));
        }
        if (history.isEmpty() && stack.getRollout().getState() == RolloutState.ROLLOUT_STATE_COMPLETED) {
            // An older release has deployed what runs now.
            history.add(entry(state, 1, stack.getRollout()).setOutcome(Outcome.COMPLETED)
                    .addAllServices(services(state, stack.getRollout())).build());
        }
        long number = history.isEmpty() ? 1 : history.getLast().getNumber() + 1;
        history.add(entry(state, number, starting).setMessage(message).addAllImages(images(state, starting)).build());
        return trimmed(state, history);
    }

    /** Drops the oldest deployments, but not the one in effect or its fallback, however many have failed since. */
    private static List<StackDeployment> trimmed(ClusterState state, List<StackDeployment> deployments) {
        StackHistory history = new StackHistory(state, Stack.newBuilder().addAllHistory(deployments).build());
        List<StackDeployment> completed = history.completed();
        List<StackDeployment> needed = new ArrayList<>();
        if (!completed.isEmpty()) {
            needed.add(completed.getFirst());
            RollbackTargets.previousDeployment(history).ifPresent(needed::add);
        }
        int excess = deployments.size() - MAX_DEPLOYMENTS;
        List<StackDeployment> kept = new ArrayList<>();
        for (StackDeployment deployment : deployments) {
            if (excess > 0 && !needed.contains(deployment)) {
                excess--;
            } else {
                kept.add(deployment);
            }
        }
        return kept;
    }

    /** Refers to the newest revision of each release, so that the history does not retain replaced content. */
    private static StackDeployment followRotations(ClusterState state, Stack stack, StackDeployment deployment) {
        StackHistory history = new StackHistory(state, stack);
        StackDeployment.Builder followed = deployment.toBuilder();
        for (DeployedService.Builder deployed : followed.getServicesBuilderList()) {
            Optional<Service> service = history.service(deployed.build());
            Optional<Revision> recorded = history.revision(deployed.build());
            Optional<Revision> current = service.flatMap(state::currentRevision);
            if (recorded.isPresent() && current.isPresent() && current.get().getNumber() > deployed.getRevision()
                    && Rotations.isSameRelease(state, service.orElseThrow(), recorded.get(), current.get())) {
                deployed.setRevision(current.get().getNumber());
            }
        }
        return followed.build();
    }

    private static StackDeployment.Builder entry(ClusterState state, long number, StackRollout rollout) {
        StackDeployment.Builder entry = StackDeployment.newBuilder().setNumber(number)
                .setRolloutIndex(rollout.getIndex()).setStartedAt(rollout.getStartedAt())
                .setAuthor(rollout.getAuthor());
        // A new image names the commit. Failing that, any image does.
        for (StackStep step : rollout.getStepsList()) {
            Optional<Revision> revision = step.hasNext()
                    ? Optional.of(Revision.newBuilder().setTask(step.getNext().getSpec().getTask()).build())
                    : ownService(state, step).flatMap(state::currentRevision).filter(_ -> !entry.hasCommit());
            revision.map(found -> Releases.of(state, found)).filter(Release::hasCommit)
                    .ifPresent(release -> entry.setCommit(release.getCommit()));
        }
        return entry;
    }

    /** Returns the new images of a deployment or, if it has none, those of the services that it changes. */
    private static List<String> images(ClusterState state, StackRollout starting) {
        List<String> changed = new ArrayList<>();
        List<String> unchanged = new ArrayList<>();
        for (StackStep step : starting.getStepsList()) {
            String image = step.getNext().getSpec().getTask().getContainer().getImage();
            boolean isCurrent = state.serviceByName(step.getServiceName()).flatMap(state::currentRevision)
                    .filter(revision -> revision.getTask().getContainer().getImage().equals(image)).isPresent();
            if (step.hasNext()) {
                (isCurrent ? unchanged : changed).add(image);
            }
        }
        return (changed.isEmpty() ? unchanged : changed).stream().distinct().limit(MAX_IMAGES).toList();
    }

    /** Records the progress of the stack's rollout. */
    static void update(ClusterState state, String name, Stack.Builder stack) {
        StackRollout rollout = stack.getRollout();
        for (StackDeployment.Builder entry : stack.getHistoryBuilderList()) {
            if (StackStates.isRollback(rollout)) {
                recordRollback(entry, rollout);
                if (entry.getRolloutIndex() == rollout.getIndex() && entry.getOutcome() == Outcome.FAILED
                        && entry.getError().isEmpty()) {
                    entry.setError(error(state, name, rollout));
                }
            } else if (entry.getRolloutIndex() == rollout.getIndex() && entry.getOutcome() == Outcome.IN_PROGRESS) {
                recordJobs(state, entry, rollout);
                if (rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED) {
                    entry.setOutcome(Outcome.COMPLETED).clearImages().addAllServices(services(state, rollout))
                            .setChanges(DeploymentChanges.record(state, rollout));
                }
            }
        }
        if (rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED) {
            stack.getHistoryBuilderList().reversed().stream().filter(entry -> entry.getOutcome() == Outcome.COMPLETED)
                    .findFirst().ifPresent(current -> followRestoredServices(state, current, rollout));
        }
        for (int oldest = 0; oldest < stack.getHistoryCount() && isTooLarge(stack.build()); oldest++) {
            stack.getHistoryBuilder(oldest).clearServices();
        }
    }

    private static void recordRollback(StackDeployment.Builder entry, StackRollout rollback) {
        boolean own = entry.getRolloutIndex() == rollback.getIndex();
        boolean undone = rollback.getReturnsTo() == 0 ? own : entry.getNumber() > rollback.getReturnsTo();
        if (entry.getNumber() == rollback.getReturnsTo()) {
            entry.setOutcome(Outcome.COMPLETED).clearKeptServices();
        } else if (undone && (entry.getOutcome() == Outcome.IN_PROGRESS || entry.getOutcome() == Outcome.COMPLETED)) {
            entry.setOutcome(own && StackStates.hasFailed(rollback) ? Outcome.FAILED : Outcome.ROLLED_BACK)
                    .addAllKeptServices(own ? StackStates.keptServices(rollback) : List.of());
        }
    }

    /** Deployers read the history too, and nothing could tell later which services were outside the stack. */
    private static String error(ClusterState state, String stack, StackRollout rollback) {
        String error = StackIsolation.visibleMessage(state, stack, rollback).replace('\n', ' ');
        return error.codePointCount(0, error.length()) <= MAX_ERROR_CHARS
                ? error
                : error.substring(0, error.offsetByCodePoints(0, MAX_ERROR_CHARS - 1)) + "…";
    }

    /** A pruned service that a rollback has created again has a new id, and counts its revisions from 1. */
    private static void followRestoredServices(ClusterState state, StackDeployment.Builder entry,
            StackRollout rollback) {
        for (DeployedService.Builder deployed : entry.getServicesBuilderList()) {
            for (StackStep step : rollback.getStepsList()) {
                if (step.getTouched() && step.getServiceName().equals(deployed.getSettings().getName())) {
                    // No rollback creates a job without a schedule, so one with a new id is a later deployment's.
                    state.serviceByName(step.getServiceName())
                            .filter(service -> !service.hasJob() || service.hasScheduleStatus())
                            .filter(service -> !service.getId().equals(deployed.getId()))
                            .ifPresent(service -> deployed.setId(service.getId()).setRevision(step.getRevision()));
                }
            }
        }
    }

    private static void recordJobs(ClusterState state, StackDeployment.Builder entry, StackRollout rollout) {
        for (StackStep step : rollout.getStepsList()) {
            boolean ran = step.getTouched() && step.getRevision() != step.getBefore().getRevision()
                    && ownService(state, step).filter(job -> job.hasJob() && !job.hasSchedule()
                            && new CurrentSpec(state, job).run() == step.getRevision()).isPresent();
            if (ran && !entry.getJobsList().contains(step.getServiceName())) {
                entry.addJobs(step.getServiceName());
            }
        }
    }

    /** The summaries of changes have their own bound, and should not cost a deployment to return to. */
    private static boolean isTooLarge(Stack stack) {
        return stack.getSerializedSize() > MAX_STACK_BYTES
                || stack.getHistoryList().stream()
                        .mapToInt(entry -> entry.getSerializedSize() - entry.getChanges().getSerializedSize())
                        .sum() > MAX_HISTORY_BYTES;
    }

    private static List<DeployedService> services(ClusterState state, StackRollout rollout) {
        List<DeployedService> services = new ArrayList<>();
        for (StackStep step : rollout.getStepsList()) {
            Optional<Service> service = ownService(state, step);
            if (service.isPresent()) {
                ServiceSpec spec = new ServiceViews(state).spec(service.get());
                // The failed job of an inactive profile is nothing to return to.
                boolean failed = JobRuns.isOutstanding(state, service.get(), step.getDeployed());
                services.add(DeployedService.newBuilder().setId(service.get().getId())
                        .setRevision(failed ? 0 : service.get().getRevision())
                        .setSettings(spec.toBuilder()
                                .setTask(TaskPolicies.withPolicies(TaskSpec.getDefaultInstance(), spec.getTask())))
                        .addAllDependsOn(step.getDependsOnList())
                        .setNamesReplicas(step.getDeployed().getNamesReplicas()).build());
            }
        }
        return services;
    }

    /** Returns empty for a service that no deployment of the stack has defined. */
    private static Optional<Service> ownService(ClusterState state, StackStep step) {
        return state.serviceByName(step.getServiceName()).filter(_ -> step.hasDeployed());
    }
}
