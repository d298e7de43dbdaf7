package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.HookOutcomes;
import dev.mure.v1.FailedHook;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Pauses an update whose next stop may do harm although its release has not failed: a stop hook has failed, no task
 * leads, or a node was lost during its own turn. Rollbacks are never held, and neither are
 * slots that catch up with a stable release, because nobody waits to resume them. An instance serves one step of a rollout.
 */
public final class UpdateHolds {

    /** Longer than an ordinary election, and than the slowest run of a primary command that has just been set. */
    public static final long NO_PRIMARY_MILLIS = 20_000;

    private final RoundContext round;
    private final Rollout.Builder rollout;
    private final boolean applies;
    private final String failedHook;
    private final boolean hookForbidsStops;
    private final boolean awaitPrimary;

    UpdateHolds(RoundContext round) {
        this.round = round;
        this.rollout = round.progress().rollout();
        this.applies = RolloutStates.isUnfinishedUpdate(rollout)
                && round.state().currentRevision(round.service()).filter(Revision::getStable).isEmpty();
        this.failedHook = applies && rollout.getFailedHook().isEmpty() ? findFailedHook() : rollout.getFailedHook();
        boolean stopsAhead =
                applies && round.transitions().stream().anyMatch(slot -> slot.isDirty() && slot.isRunning());
        this.hookForbidsStops = stopsAhead && !failedHook.isEmpty() && !rollout.getFailedHooksAccepted();
        this.awaitPrimary = stopsAhead && !rollout.getNoPrimaryAccepted()
                && (rollout.getNoPrimaryClockMillis() > 0
                        ? !mayGoOn()
                        : lacksPrimary(round.state(), round.service(), round.active().slots()) && !hasReplacedTask());
    }

    /** Slots that have been removed since their turn do not count. */
    private boolean hasReplacedTask() {
        return round.progress().finishedCount() > 0 || Stream.concat(round.transitions().stream(),
                SlotTransition.waitingForNode(round.state(), round.service(), round.active().slots()).stream())
                .anyMatch(slot -> round.progress().started(slot.number()) && slot.serving().isEmpty());
    }

    /** True if the service's primary command succeeds in no task, although all of its slots are available. */
    public static boolean lacksPrimary(ClusterState state, Service service, List<Slot> slots) {
        return TaskPolicies.hasPrimaryCommand(state, service) && !slots.isEmpty()
                && slots.stream().map(slot -> VictimRank.of(state, slot))
                        .allMatch(
                                rank -> rank.availability() == VictimRank.Availability.AVAILABLE && !rank.isPrimary());
    }

    /** Lets the rollout that a user resumes go on past the hold that paused it. */
    static void accept(Rollout paused, Rollout.Builder resumed) {
        switch (paused.getPauseCause()) {
            case PAUSE_CAUSE_HOOK_FAILED -> resumed.setFailedHooksAccepted(true);
            case PAUSE_CAUSE_NO_PRIMARY -> resumed.setNoPrimaryAccepted(true);
            default -> {}
        }
    }

    /** True if no further task that serves may stop. */
    boolean forbidStops() {
        return hookForbidsStops || awaitPrimary;
    }

    boolean awaitPrimary() {
        return awaitPrimary;
    }

    /** Pauses or resumes the update. Returns the time at which to call again, or {@link SlotTimeline#UNKNOWN}. */
    long act() {
        rollout.setFailedHook(failedHook);
        pauseForLostNodes();
        boolean betweenTasks = round.transitions().stream()
                .anyMatch(slot -> round.progress().isInProgress(slot.number()) && slot.serving().isEmpty());
        if (hookForbidsStops && !betweenTasks) {
            pause(PauseCause.PAUSE_CAUSE_HOOK_FAILED, "because " + failedHook);
        }
        return followPrimary();
    }

    private long followPrimary() {
        if (!awaitPrimary) {
            if (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PRIMARY && mayGoOn()) {
                RolloutStart.resume(rollout, round.policy(), round.nowMillis());
            } else if (rollout.getNoPrimaryClockMillis() > 0) {
                round.progress().excludeFromDeadline(rollout.getNoPrimaryClockMillis(), round.nowMillis(),
                        round.policy());
            }
            rollout.clearNoPrimaryClockMillis();
            return SlotTimeline.UNKNOWN;
        }
        if (rollout.getNoPrimaryClockMillis() == 0) {
            rollout.setNoPrimaryClockMillis(Math.max(1, round.nowMillis()));
        }
        long pauseAt = Math.min(rollout.getNoPrimaryClockMillis() + NO_PRIMARY_MILLIS,
                rollout.getProgressDeadlineClockMillis());
        if (round.nowMillis() < pauseAt) {
            return pauseAt;
        }
        pause(PauseCause.PAUSE_CAUSE_NO_PRIMARY, "because primary-cmd succeeds in no task");
        return SlotTimeline.UNKNOWN;
    }

    /** The loss or the arrival of a member is no reason to go on. */
    private boolean mayGoOn() {
        return !TaskPolicies.hasPrimaryCommand(round.state(), round.service())
                || round.transitions().stream().noneMatch(SlotTransition::isDirty)
                || round.active().slots().stream().anyMatch(slot -> VictimRank.of(round.state(), slot).isPrimary());
    }

    /** The release may have crashed the machine, and would reach every node in turn. */
    private void pauseForLostNodes() {
        if (!applies || !round.service().hasGlobal()) {
            return;
        }
        for (Slot slot : round.active().slots()) {
            Optional<SlotProgress.Builder> progress = round.progress().find(slot.number());
            Optional<Node> lost = round.state().node(slot.tasks().getLast().getOnlyNodeId())
                    .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN && !node.getLeaving());
            if (lost.isEmpty()) {
                progress.ifPresent(SlotProgress.Builder::clearNodeLost);
            } else if (round.progress().isInProgress(slot.number()) && !progress.orElseThrow().getNodeLost()
                    && (round.progress().isAdvancing()
                            || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NODE_LOST)) {
                progress.get().setNodeLost(true);
                pause(PauseCause.PAUSE_CAUSE_NODE_LOST,
                        "because node " + lost.get().getName() + " went down while its task was being updated");
            }
        }
    }

    private void pause(PauseCause cause, String reason) {
        if (round.progress().isAdvancing()) {
            RolloutTransitions.pause(rollout, cause, reason, StateTime.wallTime(round.state(), round.nowMillis()));
        }
    }

    /** Describes a hook that has failed in an old task since the turn of its slot began; empty if there is none. */
    private String findFailedHook() {
        if (round.state().currentRevision(round.service()).filter(revision -> revision.getTask().getPreStopCount() > 0)
                .isEmpty()) {
            return "";
        }
        CurrentSpec target = new CurrentSpec(round.state(), round.service());
        for (SlotProgress slot : rollout.getSlotsList()) {
            for (Task task : round.state().tasksOfSlot(round.service().getId(), slot.getSlot())) {
                FailedHook hook = task.getStatus().getContainer().getFailedHook();
                if (hook.getNumber() > 0 && !hook.getOutcome().equals(HookOutcomes.UNKNOWN) && !target.isUpToDate(task)
                        && slot.getStartedClockMillis() > 0
                        && task.getStatus().getClockMillis() >= slot.getStartedClockMillis()) {
                    // Without the hook's output, which not every reader of the message may see.
                    return "pre_stop hook " + hook.getNumber() + " failed in slot " + slot.getSlot() + ": "
                            + hook.getOutcome();
                }
            }
        }
        return "";
    }
}
