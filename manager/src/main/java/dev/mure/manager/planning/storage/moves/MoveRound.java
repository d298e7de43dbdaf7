package dev.mure.manager.planning.storage.moves;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeMove;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Performs at most one transition of a move. See docs/developers/volumes.md for the state machine. */
final class MoveRound {

    /** The time for which the first copy waits for a node that is down. */
    static final long NODE_TIMEOUT_MILLIS = 5 * 60_000;
    /** After a first pass that took longer, so much may have changed that another pass precedes the fence. */
    private static final long LONG_PASS_MILLIS = 10_000;

    private final ClusterState state;
    private final NamedObject object;
    private final VolumeMove.Builder move;
    private final MoveTasks tasks;
    private final MovePlanner.PlacementCheck placement;
    private final long nowMillis;
    private final Plan.Builder plan;

    MoveRound(ClusterState state, NamedObject object, MoveTasks tasks, MovePlanner.PlacementCheck placement,
            long nowMillis, Plan.Builder plan) {
        this.state = state;
        this.object = object;
        this.move = object.getVolumeMove().toBuilder();
        this.tasks = tasks;
        this.placement = placement;
        this.nowMillis = nowMillis;
        this.plan = plan;
    }

    /** The move is stored last, so that a partial plan never opens the fence early. */
    void run() {
        if (move.getCancelling()) {
            cancel(move.getMessage());
        } else if (move.getPhase() == VolumeMove.Phase.SWITCHED) {
            awaitAdoption();
        } else if (!fallBackFromLostReader()) {
            findFatalProblem().ifPresentOrElse(this::cancel, this::advance);
        }
        if (!move.build().equals(object.getVolumeMove())) {
            plan.put(object.toBuilder().setVolumeMove(move).build());
        }
        for (long at : List.of(move.getDeadlineClockMillis(), move.getRetryClockMillis())) {
            if (at > nowMillis) {
                plan.wakeAt(TimerKey.object(object.getId()), at);
            }
        }
    }

    private boolean fallBackFromLostReader() {
        for (String volume : move.getVolumesList()) {
            Optional<String> problem = VolumeMoves.servingNodeId(move, volume)
                    .filter(_ -> move.hasRestore() && VolumeMoves.isFirstCopy(move))
                    .flatMap(nodeId -> state.node(nodeId).isEmpty()
                            ? Optional.of("the node with the snapshot was removed")
                            : VolumeMoves.findTransferProblem(state, nodeId));
            if (problem.isPresent() && VolumeMoves.fallBack(move, volume, problem.get())) {
                return true;
            }
        }
        return false;
    }

    private Optional<String> findFatalProblem() {
        for (String nodeId : requiredNodeIds()) {
            if (state.node(nodeId).isEmpty()) {
                return Optional.of("node " + VolumeMoves.nodeName(state, nodeId) + " was removed");
            }
        }
        Node target = state.node(move.getTargetNodeId()).orElseThrow();
        if (target.getAvailability() != Node.Availability.ACTIVE) {
            return NodeUnavailability.of(target).map(reason -> reason.of(target.getName()));
        }
        // While the fence is closed, waiting for a node would keep tasks from running.
        return findUnreachableNode().filter(_ -> !VolumeMoves.isFirstCopy(move))
                .or(() -> MoveUsers.findProblem(state, move, true));
    }

    private List<String> requiredNodeIds() {
        List<String> nodeIds = new ArrayList<>(List.of(move.getTargetNodeId()));
        if (move.getPhase() != VolumeMove.Phase.SWITCHED && (!move.hasRestore() || VolumeMoves.isFirstCopy(move))) {
            nodeIds.addAll(VolumeMoves.servingNodeIds(move));
        }
        return nodeIds;
    }

    private Optional<String> findUnreachableNode() {
        return requiredNodeIds().stream().flatMap(nodeId -> VolumeMoves.findTransferProblem(state, nodeId).stream())
                .findFirst();
    }

    private void advance() {
        switch (move.getPhase()) {
            case EXTRACTING, COPYING -> copy();
            case PREPARING, CATCHING_UP -> prepare();
            case STOPPING -> stop();
            case FINISHING -> finish();
            case SWITCHED, COMPLETED, CANCELLED, PHASE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new IllegalStateException("move " + object.getName() + " is " + move.getPhase());
        }
    }

    /** The first copy has no deadline while its nodes are up, because its size is unknown. */
    private void copy() {
        Optional<String> unreachable = findUnreachableNode();
        if (unreachable.isPresent()) {
            if (move.getDeadlineClockMillis() == 0) {
                move.setDeadlineClockMillis(nowMillis + NODE_TIMEOUT_MILLIS).setMessage(unreachable.get());
            }
            cancelIfOverdue(unreachable.get());
            return;
        }
        if (move.getDeadlineClockMillis() != 0) {
            move.clearDeadlineClockMillis().clearMessage();
        }
        if (!isStepDone()) {
            return;
        }
        // Until the fence closes, the wait holds up nothing.
        Optional<String> refusal = tasks.budgetRefusal();
        if (refusal.isPresent()) {
            move.setMessage(refusal.get());
            return;
        }
        if (move.getPhase() == VolumeMove.Phase.COPYING) {
            move.setPasses(move.getPasses() + 1);
        }
        boolean copiesAgain = move.hasRestore()
                ? move.getPhase() == VolumeMove.Phase.EXTRACTING && !VolumeMoves.servingNodeIds(move).isEmpty()
                : move.getPasses() == 1 && move.getLongestPassMillis() > LONG_PASS_MILLIS;
        if (copiesAgain) {
            enter(VolumeMove.Phase.COPYING, 0);
            startStep();
        } else {
            enter(VolumeMove.Phase.PREPARING, VolumeMoves.PHASE_TIMEOUT_MILLIS);
        }
    }

    private void prepare() {
        Optional<String> rejected = tasks.withdrawRejectedSuccessor(placement, nowMillis);
        if (rejected.isPresent()) {
            cancel(rejected.get());
            return;
        }
        boolean catchingUp = move.getPhase() == VolumeMove.Phase.CATCHING_UP;
        // Without a running task, the downtime has begun, and only the last pass counts.
        boolean copying = catchingUp && !isStepDone() && tasks.anyServing();
        Optional<Task> awaited = tasks.prepare();
        if (awaited.isPresent()) {
            cancelIfOverdue(tasks.isJob(awaited.get())
                    ? "job " + MoveUsers.slotName(state, awaited.get()) + " did not finish in time"
                    : "the successor of " + MoveUsers.slotName(state, awaited.get()) + " was not prepared in time");
        } else if (copying) {
            cancelIfOverdue("a pass did not finish in time");
        } else if (!catchingUp && !move.hasRestore() && !move.getUseOutdated() && tasks.anyServing()) {
            enter(VolumeMove.Phase.CATCHING_UP, passTimeoutMillis());
            startStep();
        } else {
            move.setPasses(move.getPasses() + (catchingUp ? 1 : 0));
            enter(VolumeMove.Phase.STOPPING, VolumeMoves.PHASE_TIMEOUT_MILLIS + longestStopMillis());
            if (tasks.anyServing()) {
                move.setStoppedClockMillis(nowMillis);
            }
        }
    }

    private long passTimeoutMillis() {
        return VolumeMoves.PHASE_TIMEOUT_MILLIS + 3 * move.getLongestPassMillis();
    }

    private long longestStopMillis() {
        long longest = 0;
        for (Task task : MoveUsers.tasksOn(state, move.getSourceNodeId(), move)) {
            longest = Math.max(longest, TaskStop.maxMillis(state, task));
        }
        return longest;
    }

    private void stop() {
        boolean forced = move.getRestore().getForce() || (move.getUseOutdated() && move.getSourceLost());
        if (!forced && MoveUsers.tasksOn(state, move.getSourceNodeId(), move).stream()
                .anyMatch(task -> EffectiveTaskState.isLost(state, task))) {
            cancel(VolumeMoves.nodeName(state, move.getSourceNodeId())
                    + " is down, and its tasks may still be writing");
            return;
        }
        Optional<String> refusal = tasks.budgetRefusal();
        if (refusal.isPresent()) {
            move.setMessage(refusal.get());
            cancelIfOverdue(refusal.get());
            return;
        }
        if (tasks.anyServing()) {
            move.setStoppedClockMillis(nowMillis).clearMessage();
        }
        // Even lost tasks must have been told to stop, so that they do when their node returns.
        Optional<Task> awaited = tasks.stop().stream()
                .filter(task -> TaskStates.isDesired(task) || !EffectiveTaskState.isLost(state, task)).findFirst();
        if (awaited.isPresent()) {
            cancelIfOverdue(MoveUsers.slotName(state, awaited.get()) + " did not stop in time");
            return;
        }
        move.setGeneration(MovedRecords.nextGeneration(state, move));
        if (move.hasRestore()) {
            enter(VolumeMove.Phase.SWITCHED, 0);
        } else {
            enter(VolumeMove.Phase.FINISHING, passTimeoutMillis());
        }
        startStep();
    }

    private void finish() {
        if (!isStepDone()) {
            cancelIfOverdue("the last pass did not finish in time");
            return;
        }
        enter(VolumeMove.Phase.SWITCHED, 0);
        if (!move.getUseOutdated()) {
            startStep();
        }
    }

    /** Storing SWITCHED is the point of no return. The records follow from it, so a partial plan leaves nothing undecided. */
    private void awaitAdoption() {
        if (state.node(move.getTargetNodeId()).isEmpty()) {
            cancel("node " + VolumeMoves.nodeName(state, move.getTargetNodeId())
                    + " was removed after it had taken over the data");
            return;
        }
        List<String> remaining = VolumeMoves.remainingVolumes(state, object);
        if (remaining.isEmpty()) {
            move.setCancelledByUser(true);
            end(VolumeMove.Phase.CANCELLED, "another copy has taken its place");
            return;
        }
        List<String> done = move.getDoneVolumesList().stream().filter(remaining::contains).toList();
        move.clearVolumes().addAllVolumes(remaining).clearDoneVolumes().addAllDoneVolumes(done);
        MovedRecords.switched(state, move).forEach(plan::put);
        if (isStepDone()) {
            end(VolumeMove.Phase.COMPLETED, "");
        } else if (move.getFailures() == 0) {
            move.setMessage(findUnreachableNode().orElse(""));
        }
    }

    /** Repeats a failed step when its retry is due. */
    private boolean isStepDone() {
        if (move.getRetryClockMillis() != 0 && nowMillis >= move.getRetryClockMillis()) {
            startStep();
        }
        return !VolumeMoves.awaitsResults(move);
    }

    private void startStep() {
        move.setStep(move.getStep() + 1).clearDoneVolumes().clearRetryClockMillis();
    }

    /** @param timeoutMillis 0 if the phase has no deadline */
    private void enter(VolumeMove.Phase phase, long timeoutMillis) {
        move.setPhase(phase).setDeadlineClockMillis(timeoutMillis == 0 ? 0 : nowMillis + timeoutMillis).clearFailures()
                .clearRetryClockMillis().clearMessage();
    }

    private void cancelIfOverdue(String reason) {
        if (nowMillis >= move.getDeadlineClockMillis()) {
            cancel(reason);
        }
    }

    /** Takes two rounds: the first records the decision, and the second withdraws the tasks that exist by then. */
    private void cancel(String reason) {
        if (move.getCancelling()) {
            tasks.withdraw();
            end(VolumeMove.Phase.CANCELLED, reason);
        } else {
            move.setCancelling(true).setMessage(reason);
        }
    }

    private void end(VolumeMove.Phase phase, String message) {
        enter(phase, 0);
        move.setMessage(message).setEndedClockMillis(nowMillis).clearCancelling();
    }
}
