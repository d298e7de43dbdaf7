package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig;
import java.util.EnumSet;
import java.util.List;

/** Reads what {@code rollout status} and {@code stack ls} show, for the oracles. */
final class ObservedRollouts {
    private ObservedRollouts() {}

    static boolean isInProgress(Rollout rollout) {
        return isInProgress(rollout.getState());
    }

    private static boolean isInProgress(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_UPDATING || state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    static boolean isPaused(Rollout rollout) {
        return rollout.getState().name().endsWith("PAUSED");
    }

    static boolean isRollback(Rollout rollout) {
        return rollout.getState().name().contains("ROLLBACK");
    }

    static boolean isRollback(StackRollout deployment) {
        return deployment.getState().name().contains("ROLLBACK");
    }

    static boolean isUnfinishedUpdate(Rollout rollout) {
        return !isRollback(rollout) && (isInProgress(rollout) || isPaused(rollout));
    }

    static boolean hasSharesAhead(Rollout rollout) {
        return rollout.getPassedShares() < rollout.getPolicy().getSharesCount() && !rollout.getPromoted()
                && isUnfinishedUpdate(rollout);
    }

    /** True for a pause without blame. */
    static boolean isHeld(Rollout rollout) {
        return EnumSet.of(PauseCause.PAUSE_CAUSE_HOOK_FAILED, PauseCause.PAUSE_CAUSE_NO_PRIMARY,
                PauseCause.PAUSE_CAUSE_NODE_LOST).contains(rollout.getPauseCause());
    }

    /** True if the update has not been promoted past the canary, stages or shares of its policy. */
    static boolean hasStages(Rollout rollout) {
        UpdateConfig policy = rollout.getPolicy();
        return !rollout.getPromoted()
                && (policy.hasCanary() || policy.getPauseAfterCount() > 0 || policy.getSharesCount() > 0);
    }

    /** Returns the number to which percentages refer. It includes the nodes that a global service gains and gives up. */
    static int size(ClusterState state, Service service, Rollout rollout) {
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
        if (!service.hasGlobal()) {
            return slots.size();
        }
        TaskSpec spec = state.currentRevision(service).orElseThrow().getTask();
        long gained = state.nodes().stream()
                .filter(node -> ObservedTasks.acceptsTasks(state, node.getId())
                        && CapacityInvariant.meetsConstraints(spec, node)
                        && slots.stream().noneMatch(slot -> slot.pinnedNodeId().equals(node.getId())))
                .count();
        long givenUp = rollout.getSlotsList().stream().filter(
                slot -> slot.getExcluded() && !ObservedSlot.of(state, service.getId(), slot.getSlot()).exists())
                .count();
        return (int) (slots.size() + gained + givenUp);
    }

    static boolean isJudgedBad(Rollout rollout) {
        TrafficVerdict.Outcome outcome = rollout.getVerdict().getOutcome();
        return outcome == TrafficVerdict.Outcome.ERRORS || outcome == TrafficVerdict.Outcome.SLOW;
    }

    /** True while a stack is being deployed, rolled back or removed. */
    static boolean isAnyStackChanging(ClusterState state) {
        for (NamedObject object : state.objects(NamedObject.KindCase.STACK)) {
            if (object.getStack().getRemoved() || isInProgress(object.getStack().getRollout().getState())) {
                return true;
            }
        }
        return false;
    }

    static long monitorMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getMonitor()), 5_000);
    }

    static long startDeadlineMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getStartDeadline()), 5 * 60_000);
    }

    static long progressDeadlineMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getProgressDeadline()), 10 * 60_000);
    }

    private static long orDefault(long millis, long fallback) {
        return millis > 0 ? millis : fallback;
    }
}
