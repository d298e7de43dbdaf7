package dev.mure.manager.planning;

import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AssignTask;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.GenericResource;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.OrphanTask;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionKey;
import dev.mure.v1.Rollout;
import dev.mure.v1.RunTimer;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetMeshNumber;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SetRunTimer;
import dev.mure.v1.SetScheduleStatus;
import dev.mure.v1.SetVirtualIps;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * A planner's result: the mutations to apply now, and the times at which to run the planner again.
 *
 * @param stalled only in the plan of a whole round: the ids of the objects that have {@linkplain Stalls stalled}
 */
public record Plan(List<Mutation> mutations, Wakeups wakeups, SortedSet<String> stalled) {

    /** The plan without mutations or wake-ups. */
    public static final Plan EMPTY = new Plan(List.of(), Wakeups.NONE);

    public Plan {
        mutations = List.copyOf(mutations);
    }

    public Plan(List<Mutation> mutations, Wakeups wakeups) {
        this(mutations, wakeups, Collections.emptySortedSet());
    }

    /** Accumulates a plan. Most methods are shorthand for one mutation. */
    public static final class Builder {
        private final List<Mutation> mutations = new ArrayList<>();
        private final TreeMap<TimerKey, Long> wakeups = new TreeMap<>();

        public void create(Task task) {
            add(Mutation.newBuilder().setCreateTask(task));
        }

        /** Sets the desired state to RUNNING. */
        public void start(StartPermit permit) {
            SetDesiredState.Builder change = SetDesiredState.newBuilder().setTaskId(permit.task().getId())
                    .setState(TaskState.TASK_STATE_RUNNING);
            permit.afterStopOf().map(Task::getId).ifPresent(change::setStartAfterStopOf);
            add(Mutation.newBuilder().setSetDesiredState(change));
        }

        public void stop(StopPermit permit) {
            mutations.add(permit.toMutation());
        }

        /**
         * Cancels a task that cannot be running. A task that was only prepared is removed, so that it does not appear in
         * the slot's history.
         */
        public void cancel(Task task) {
            cancel(task, task.getDesired().getState() == TaskState.TASK_STATE_READY
                    ? TaskState.TASK_STATE_REMOVE
                    : TaskState.TASK_STATE_SHUTDOWN);
        }

        /** @param state SHUTDOWN or REMOVE */
        public void cancel(Task task, TaskState state) {
            if (TaskStates.mayRun(task) || !TaskStates.isTerminal(state)) {
                throw new IllegalArgumentException("task " + task.getId() + " needs a permit to become " + state);
            }
            add(Mutation.newBuilder()
                    .setSetDesiredState(SetDesiredState.newBuilder().setTaskId(task.getId()).setState(state)));
        }

        public void assign(Task task, String nodeId, List<NetworkAddress> addresses, List<GenericResource> resources) {
            add(Mutation.newBuilder()
                    .setAssignTask(AssignTask.newBuilder()
                            .setTaskId(task.getId())
                            .setNodeId(nodeId)
                            .addAllAddresses(addresses)
                            .addAllGenericResources(resources)));
        }

        public void setMeshNumber(String nodeId, int number) {
            add(Mutation.newBuilder()
                    .setSetMeshNumber(SetMeshNumber.newBuilder().setNodeId(nodeId).setNumber(number)));
        }

        public void setVirtualIps(String serviceId, List<NetworkAddress> addresses) {
            add(Mutation.newBuilder()
                    .setSetVirtualIps(
                            SetVirtualIps.newBuilder().setServiceId(serviceId).addAllAddresses(addresses)));
        }

        public void setScheduleStatus(String serviceId, ScheduleStatus status) {
            add(Mutation.newBuilder()
                    .setSetScheduleStatus(SetScheduleStatus.newBuilder().setServiceId(serviceId).setStatus(status)));
        }

        public void setRunTimer(String serviceId, RunTimer timer) {
            add(Mutation.newBuilder().setSetRunTimer(SetRunTimer.newBuilder().setServiceId(serviceId).setTimer(timer)));
        }

        public void removeRunTimer(String serviceId) {
            add(Mutation.newBuilder().setSetRunTimer(SetRunTimer.newBuilder().setServiceId(serviceId)));
        }

        public void explainPending(Task task, ErrorReason.Code code, String error) {
            add(Mutation.newBuilder()
                    .setExplainPending(
                            ExplainPending.newBuilder().setTaskId(task.getId()).setCode(code).setError(error)));
        }

        public void orphan(Task task, String error) {
            add(Mutation.newBuilder().setOrphanTask(OrphanTask.newBuilder().setTaskId(task.getId()).setError(error)));
        }

        public void remove(Task task) {
            add(Mutation.newBuilder().setRemoveTask(task.getId()));
        }

        public void put(Rollout rollout) {
            add(Mutation.newBuilder().setPutRollout(rollout));
        }

        public void put(Service service) {
            add(Mutation.newBuilder().setPutService(service));
        }

        public void put(Revision revision) {
            add(Mutation.newBuilder().setPutRevision(revision));
        }

        public void removeRollout(String serviceId) {
            add(Mutation.newBuilder().setRemoveRollout(serviceId));
        }

        public void removeRevision(String serviceId, long number) {
            add(Mutation.newBuilder()
                    .setRemoveRevision(RevisionKey.newBuilder().setServiceId(serviceId).setNumber(number)));
        }

        public void removeService(String serviceId) {
            add(Mutation.newBuilder().setRemoveService(serviceId));
        }

        public void put(NamedObject object) {
            add(Mutation.newBuilder().setPutObject(object));
        }

        public void removeObject(String id) {
            add(Mutation.newBuilder().setRemoveObject(id));
        }

        public void setNodeState(SetNodeState.Builder change) {
            add(Mutation.newBuilder().setSetNodeState(change));
        }

        /** Schedules the object to be reconciled again at the given state time. The earliest time wins. */
        public void wakeAt(TimerKey key, long atMillis) {
            wakeups.merge(key, atMillis, Math::min);
        }

        /**
         * Defers the object's remaining work, which is too much for one plan, to the next round. That round follows
         * immediately.
         */
        public void continueNextRound(TimerKey key) {
            wakeAt(key, Wakeups.NEXT_ROUND);
        }

        /**
         * Ends the planner's part in this round: it does not run again, whatever changes. The next round follows
         * immediately and passes it the given object, from which the planner must work out where to continue.
         */
        public void yieldRound(TimerKey key) {
            wakeAt(key, Wakeups.YIELD_ROUND);
        }

        /** Appends another plan. */
        public void add(Builder other) {
            mutations.addAll(other.mutations);
            other.wakeups.forEach(this::wakeAt);
        }

        private void add(Mutation.Builder mutation) {
            mutations.add(mutation.build());
        }

        public Plan build() {
            return mutations.isEmpty() && wakeups.isEmpty() ? EMPTY : new Plan(mutations, new Wakeups(wakeups));
        }
    }
}
