package dev.mure.manager.simulator;

import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks that some time after the last fault the cluster has converged to the desired state, and every rollout
 * has finished or paused. {@link PauseInvariant} has checked the cause of each pause as it began.
 */
final class Quiescence {

    /** Time added to the clock for explanations, because a slow operation is explained only after it has taken long. */
    private static final long EXPLANATION_DELAY_MILLIS = 20_000;

    private final Simulation simulation;

    Quiescence(Simulation simulation) {
        this.simulation = simulation;
    }

    boolean isReached() {
        return problems().isEmpty();
    }

    void check() {
        List<String> problems = problems();
        Invariant.CONVERGENCE.check(problems.isEmpty(), "problems remain long after the last fault", problems);
    }

    private List<String> problems() {
        return simulation.plannerOutage().isActive() ? problemsOfTasks() : allProblems();
    }

    /** Whichever planner is skipped, services run their tasks and finish their updates, and nothing else runs. */
    private List<String> problemsOfTasks() {
        List<String> problems = new ArrayList<>();
        ClusterState state = simulation.log().state();
        for (Service service : state.services()) {
            if (!service.getRemoved() && !service.hasJob()) {
                inspect(state, service, problems);
            }
        }
        simulation.agents().forEach(agent -> inspect(state, agent, problems));
        return problems;
    }

    private List<String> allProblems() {
        List<String> problems = new ArrayList<>();
        ClusterState state = simulation.log().state();
        for (Service service : state.services()) {
            if (service.getRemoved() && state.tasksOfService(service.getId())
                    .stream()
                    .allMatch(task -> ObservedTasks.isLost(state, task)
                            && PersistentData.isUsedBy(state, task))) {
                continue; // Its task may still be running on its data, on the node that stays down.
            }
            ObservedRelease current = new ObservedRelease(state, service);
            if (service.getRemoved()) {
                problems.add("service " + service.getId() + " is still being removed");
            } else if (current.isIdle()) {
                simulation.schedules().inspectIdle(state, service, problems);
            } else if (current.awaitsEarlierRun()) {
                simulation.trace().log(() -> "job " + service.getId() + " waits for a node that stays down");
            } else if (service.hasJob()) {
                SimulatedJobs.inspect(state, service, simulation.files().hadRestartPolicyChange(service), problems);
            } else {
                inspect(state, service, problems);
                SimulatedNetworks.inspect(state, service, problems);
            }
        }
        SimulatedFiles.inspect(state, simulation.agents(), problems);
        simulation.stacks().inspect(state, problems);
        simulation.moves().ifPresent(moves -> moves.inspect(state, problems));
        for (SimulatedAgent agent : simulation.agents()) {
            inspect(state, agent, problems);
        }
        return problems;
    }

    private void inspect(ClusterState state, Service service, List<String> problems) {
        ObservedRelease current = new ObservedRelease(state, service);
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
        if (service.hasReplicated() && slots.size() != service.getReplicated().getReplicas()) {
            problems.add(service.getId() + " has " + slots.size() + " slots");
        }
        if (service.hasGlobal()) {
            inspectGlobalSlots(state, service, slots, problems);
        }
        Optional<Rollout> rollout = state.rollout(service.getId());
        // A move that is left waits for a target that stays down. So do its slots, and an update of their service.
        List<ObservedSlot> fenced =
                slots.stream().filter(
                        slot -> slot.desiredTasks().stream().anyMatch(task -> ObservedVolumes.isFenced(state, task)))
                        .toList();
        boolean updateWaits = updateAwaitsMove(state, service);
        rollout.filter(update -> ObservedRollouts.isInProgress(update) && !updateWaits)
                .ifPresent(update -> problems.add(service.getId() + " is still " + update.getState()));
        if (rollout.filter(update -> update.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PRIMARY).isPresent()
                && state.tasksOfService(service.getId()).stream()
                        .anyMatch(task -> ObservedTasks.isPrimary(state, task))) {
            problems.add(service.getId() + " still waits for the primary that it has");
        }
        boolean mayBeOutdated = rollout.filter(ObservedRollouts::isPaused).isPresent();
        for (ObservedSlot slot : slots) {
            String pinnedNode = slot.tasks().getLast().getOnlyNodeId();
            if (!updateWaits && !fenced.contains(slot)
                    && (pinnedNode.isEmpty() || ObservedTasks.acceptsTasks(state, pinnedNode))) {
                inspect(state, service, current, slot, mayBeOutdated, problems);
            }
            // Explaining is slow, and one problem is enough.
            if (problems.isEmpty() && !isExplained(state, slot)) {
                problems.add(service.getId() + "." + slot.number() + " is not running, and has no explanation");
            }
        }
    }

    /** True if another service has taken the task's exclusive data since the task was placed. */
    private static boolean waitsForWriter(ClusterState state, Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY
                && state.tasksOnNode(task.getNodeId()).stream()
                        .filter(other -> TaskStates.isRunning(other) && state.service(other.getServiceId()).isPresent()
                                && !other.getServiceId().equals(task.getServiceId()))
                        .anyMatch(other -> (ObservedMounts.isExclusive(state, task)
                                || ObservedMounts.isExclusive(state, other)) && SimulatedRemovals
                                        .shareData(ObservedTasks.spec(state, task), ObservedTasks.spec(state, other)));
    }

    static boolean updateAwaitsMove(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(ObservedRollouts::isInProgress).isPresent()
                && state.tasksOfService(service.getId()).stream()
                        .anyMatch(task -> TaskStates.isDesired(task) && ObservedVolumes.isFenced(state, task));
    }

    /**
     * True if the slot is running or done, or if its explanation has both a reason and a remedy. This must hold after
     * any history.
     */
    private boolean isExplained(ClusterState state, ObservedSlot slot) {
        boolean running = slot.desiredTasks().stream().anyMatch(task -> ObservedTasks.isRunning(state, task));
        boolean done = slot.desiredTasks().isEmpty()
                && slot.lastDesired().filter(task -> ObservedTasks.hasSucceeded(state, task)).isPresent();
        List<Explanation> explanations = running || done
                ? List.of()
                : new Explanations(state, simulation.log().state().clockMillis() + EXPLANATION_DELAY_MILLIS,
                        ManagerObservations.HEALTHY)
                        .of(slot.tasks().getLast());
        return running || done || explanations.stream()
                .anyMatch(explanation -> !explanation.getSummary().isEmpty() && !explanation.getStep().isEmpty());
    }

    /** Checks that a global service has one slot on each eligible node, and none on nodes that it has to leave. */
    private static void inspectGlobalSlots(ClusterState state, Service service, List<ObservedSlot> slots,
            List<String> problems) {
        TaskSpec spec = state.currentRevision(service).map(Revision::getTask).orElseThrow();
        List<String> nodes = slots.stream().map(slot -> slot.tasks().getLast().getOnlyNodeId()).toList();
        if (nodes.size() != nodes.stream().distinct().count()) {
            problems.add(service.getId() + " has two slots on a node");
        }
        for (Node node : state.nodes()) {
            boolean hasSlot = nodes.contains(node.getId());
            boolean eligible = CapacityInvariant.meetsConstraints(spec, node);
            // An unfinished rollout has yet to add and give up the nodes in which its release differs from another.
            boolean leftToRollout = state.rollout(service.getId()).filter(rollout -> !rollout.hasCompletedAt())
                    .filter(rollout -> hasSlot || !ObservedRollouts.isRollback(rollout)).isPresent()
                    && state.revisionsOf(service.getId()).stream()
                            .anyMatch(other -> CapacityInvariant.meetsConstraints(other.getTask(), node) != eligible);
            boolean serves = slots.stream()
                    .anyMatch(slot -> slot.pinnedNodeId().equals(node.getId()) && slot.isAvailable(state));
            boolean mayStay = serves && ((!eligible && leftToRollout)
                    || (service.hasMaxUnavailable() && DisruptionBudgetInvariant.isUsedUp(state, service)));
            if (!hasSlot && eligible && !leftToRollout && ObservedTasks.acceptsTasks(state, node.getId())) {
                problems.add(service.getId() + " is missing on " + node.getId());
            }
            // Global tasks leave last. The other tasks' own checks decide whether those may still be there.
            boolean othersRemain = node.getState() == NodeState.NODE_STATE_READY && state.tasksOnNode(node.getId())
                    .stream()
                    .filter(TaskStates::occupiesNode).flatMap(task -> state.service(task.getServiceId()).stream())
                    .anyMatch(other -> other.hasJob() || !other.hasGlobal());
            if (hasSlot && !mayStay
                    && (!eligible || (node.getAvailability() == Node.Availability.DRAIN && !othersRemain))) {
                problems.add(service.getId() + " is still on " + node.getId() + ", which it has to leave");
            }
        }
    }

    private void inspect(ClusterState state, Service service, ObservedRelease current, ObservedSlot slot,
            boolean mayBeOutdated,
            List<String> problems) {
        // A lost task with local data resumes when its node returns; a replacement may be waiting alongside it.
        List<Task> desired =
                slot.desiredTasks().stream().filter(task -> !ObservedTasks.isLost(state, task)).toList();
        if (desired.isEmpty() && !slot.desiredTasks().isEmpty()) {
            return;
        }
        String name = service.getId() + "." + slot.number();
        boolean allLongRunning =
                desired.stream().allMatch(task -> image(state, service, task.getRevision()).isLongRunning());
        // A task stays pending if no node can run it, even alongside the task that it replaces.
        boolean unschedulable = desired.stream()
                .anyMatch(task -> ObservedTasks.isUnschedulable(state, task) || waitsForWriter(state, task));
        boolean evictionDue =
                service.hasReplicated() && desired.stream().anyMatch(task -> ObservedTasks.mustBeReplaced(state, task));
        boolean evictionWaits = evictionDue && (unschedulable || DisruptionBudgetInvariant.isUsedUp(state, service));
        // A slot that retains its old task for a share stage stays as it is, even on a drained node.
        boolean retainsOldTask = desired.size() == 2 && state.rollout(service.getId())
                .filter(rollout -> ObservedRollouts.hasSharesAhead(rollout)).isPresent();
        // A hold keeps the old task of a start-first slot too.
        boolean isHeld =
                desired.size() == 2 && state.rollout(service.getId()).filter(ObservedRollouts::isPaused)
                        .filter(rollout -> ObservedRollouts.isHeld(rollout) || rollout.getNoPrimaryClockMillis() > 0)
                        .isPresent();
        if (desired.size() > 1 && allLongRunning && !retainsOldTask && !evictionWaits && !isHeld) {
            problems.add(name + " is held twice");
        }
        boolean noDesiredTask = desired.isEmpty();
        if (noDesiredTask && !simulation.files().hadRestartPolicyChange(service)
                && slot.lastDesired().filter(task -> mayStayTerminated(state, task)).isEmpty()) {
            problems.add(name + " was abandoned although its policy restarts it");
        }
        if (!noDesiredTask && allLongRunning && !(unschedulable && desired.size() == 1)
                && desired.stream()
                        .noneMatch(task -> ObservedTasks.mayBeRunning(state, task) && TaskStates.isRunning(task)
                                && hasLiveContainer(task))) {
            problems.add(name + " does not run");
        }
        if (allLongRunning && evictionDue && !retainsOldTask && !evictionWaits) {
            problems.add(name + " is still on a node that it has to leave");
        }
        if (!mayBeOutdated
                && !(noDesiredTask ? slot.lastDesired().stream() : desired.stream()).allMatch(current::isUpToDate)) {
            problems.add(name + " is not on the current revision");
        }
    }

    private static boolean mayStayTerminated(ClusterState state, Task task) {
        RestartPolicy policy =
                state.revision(task.getServiceId(), task.getRevision()).orElseThrow().getTask().getRestart();
        return policy.getMaxAttempts() > 0 || switch (policy.getCondition()) {
            case NONE -> true;
            case ON_FAILURE -> task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE;
            default -> false;
        };
    }

    private boolean hasLiveContainer(Task task) {
        return simulation.agents()
                .stream()
                .filter(agent -> agent.nodeId().equals(task.getNodeId()))
                .flatMap(agent -> agent.containers().stream())
                .anyMatch(container -> container.task.getId().equals(task.getId()) && container.isAlive());
    }

    private static void inspect(ClusterState state, SimulatedAgent agent, List<String> problems) {
        if (agent.isDead()) {
            return;
        }
        if (agent.isShuttingDown() || state.node(agent.nodeId()).filter(Node::getLeaving).isPresent()) {
            problems.add(agent.nodeId() + " has yet to reboot or leave");
        }
        if (!agent.isConnected()) {
            problems.add(agent.nodeId() + " is not connected");
        }
        for (SimulatedContainer container : agent.containers()) {
            Optional<Task> task = state.task(container.task.getId());
            if (container.isAlive() && task.filter(TaskStates::isDesired).isEmpty()) {
                problems.add(agent.nodeId() + " runs " + container.task.getId() + ", which is not desired");
            }
        }
    }

    private static SimulatedImage image(ClusterState state, Service service, long revision) {
        return state.revision(service.getId(), revision)
                .map(Revision::getTask)
                .map(spec -> SimulatedImage.of(spec.getContainer().getImage()))
                .orElseThrow();
    }
}
