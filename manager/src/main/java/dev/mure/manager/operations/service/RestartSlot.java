package dev.mure.manager.operations.service;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.RestartSlotResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateGoal;
import java.util.List;
import java.util.Optional;

/**
 * Replaces the task of one slot, without a new revision. A task that may be running is only marked, and the planners
 * replace it within the disruption budget. A slot that is down gets its new task at once.
 *
 * @param reference the name of the slot, such as {@code web.2}
 */
public record RestartSlot(String reference, IdSource ids) implements Decision<RestartSlotResponse> {

    @Override
    public DecisionResult<RestartSlotResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        int dot = reference.indexOf('.');
        RequestChecks.require(dot > 0, "slot: " + ObjectLookup.formatReference(reference)
                + " is not the name of a slot: write the service and the number, such as web.2");
        Service service = ObjectLookup.service(pending, reference.substring(0, dot));
        requireRestartable(pending, service);
        Slot slot = find(pending, service, reference.substring(dot + 1));
        List<Mutation> mutations = restart(pending, service, slot);
        return new DecisionResult<>(mutations, Optional.empty(), RestartSlotResponse.newBuilder()
                .setServiceId(service.getId())
                .setIndex(NextState.index(pending, mutations))
                .setUnchanged(mutations.isEmpty())
                .setGoal(UpdateGoal.newBuilder().setSlot(slot.number()))
                .build());
    }

    private static void requireRestartable(ClusterState state, Service service) throws RejectedException {
        CreateRun.requireNotOneOff(service);
        String name = service.getName();
        if (service.hasJob()) {
            throw refusal("service " + name + " is a job, which runs again only as a whole: use 'mure service restart "
                    + name + "'");
        }
        if (service.hasGlobal()) {
            throw refusal(
                    "service " + name + " is global, and restarts only on all its nodes: use 'mure service restart "
                            + name + "'");
        }
        if (ImportPhases.isInProgress(service)) {
            throw refusal("service " + name
                    + " is being imported from Docker Swarm: let 'mure import' finish, or run it again");
        }
        if (state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent()) {
            throw refusal(
                    "a rollout is replacing the tasks of service " + name + ": wait for it with 'mure rollout watch "
                            + name + "', or pause it first");
        }
    }

    private static Slot find(ClusterState state, Service service, String number) throws RejectedException {
        return Slot.existingOf(state, service.getId()).stream()
                .filter(slot -> Integer.toString(slot.number()).equals(number)).findFirst()
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "service " + service.getName() + " has no slot " + ObjectLookup.formatReference(number)
                                + ": 'mure service ps " + service.getName() + "' lists its slots"));
    }

    /** Returns no mutations if the slot is about to get a new task anyway. */
    private List<Mutation> restart(ClusterState state, Service service, Slot slot) throws RejectedException {
        List<Task> desired = slot.desiredTasks();
        Optional<Task> serving = desired.stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task)
                && !EffectiveTaskState.waitsToStart(state, task)).findFirst();
        if (serving.isEmpty()) {
            if (desired.stream().anyMatch(task -> EffectiveTaskState.isLost(state, task))) {
                throw refusal("the node of " + reference + " is down: see 'mure explain " + service.getName() + "'");
            }
            return desired.stream().allMatch(Task::hasRestart) ? startNow(state, service, slot) : List.of();
        }
        if (serving.get().getRestartRequested()) {
            return List.of();
        }
        requireRoomToStartFirst(state, service, serving.get());
        return List.of(Mutation.newBuilder().setRestartSlot(serving.get().getId()).build());
    }

    /** Refills a slot that waits for its restart delay, or that its restart policy has given up. */
    private List<Mutation> startNow(ClusterState state, Service service, Slot slot) {
        Task last = slot.representative().orElseThrow();
        long revision = new CurrentSpec(state, service).isUpToDate(last) ? service.getRevision() : last.getRevision();
        Plan.Builder plan = new Plan.Builder();
        plan.create(NewTask.gated(ids, slot.id(), revision, Optional.of(last)).build());
        slot.desiredTasks().forEach(plan::cancel);
        return plan.build().mutations();
    }

    /** Unlike an update, a restart that waits for room could not be aborted. */
    private void requireRoomToStartFirst(ClusterState state, Service service, Task old) throws RejectedException {
        if (service.getUpdate().getOrder() != UpdateConfig.Order.START_FIRST || !TaskStates.isAvailable(old)
                || !MountClasses.exclusive(state, old).isEmpty()) {
            return;
        }
        Optional<String> blocker = state.revision(service.getId(), old.getRevision())
                .flatMap(revision -> ClusterCapacity.startFirstBlocker(state, service, revision, old));
        if (blocker.isPresent()) {
            throw refusal(reference + " cannot be restarted start-first: " + blocker.get()
                    + ": allow stop-first with 'mure service update --update-order auto " + service.getName() + "'");
        }
    }

    private static RejectedException refusal(String message) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, message);
    }
}
