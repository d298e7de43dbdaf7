package dev.mure.manager.planning.service;

import com.google.protobuf.Timestamp;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;

/** Predicates on the state of a rollout. */
public final class RolloutStates {

    private static final long DEFAULT_START_DEADLINE_MILLIS = 5 * 60_000;

    private RolloutStates() {}

    /** Returns the time that a new task has for preparation, and again for starting. */
    public static long startDeadlineMillis(UpdateConfig policy) {
        long millis = StateTime.millis(policy.getStartDeadline());
        return millis > 0 ? millis : DEFAULT_START_DEADLINE_MILLIS;
    }

    /** True if the update or rollback is advancing on its own, neither paused nor completed. */
    public static boolean isInProgress(Rollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> true;
            default -> false;
        };
    }

    /**
     * True if failed tasks and verdicts trigger the failure action. They do during a planned pause or a hold, but not after a user
     * or a failure has paused the rollout.
     */
    public static boolean isMonitored(Rollout rollout) {
        return isInProgress(rollout) || isPausedAtStage(rollout) || isOnHold(rollout);
    }

    /** True if the update has paused because going on may do harm, which is not the release's fault. */
    public static boolean isOnHold(RolloutOrBuilder rollout) {
        return switch (rollout.getPauseCause()) {
            case PAUSE_CAUSE_HOOK_FAILED, PAUSE_CAUSE_NO_PRIMARY, PAUSE_CAUSE_NODE_LOST -> true;
            default -> false;
        };
    }

    /** True if the rollout waits at its canary or at another stage of its policy. */
    public static boolean isPausedAtStage(RolloutOrBuilder rollout) {
        return rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_STAGE;
    }

    /** True if the rollout is waiting to be resumed, replaced or aborted. */
    public static boolean isPaused(Rollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_PAUSED, ROLLOUT_STATE_ROLLBACK_PAUSED -> true;
            default -> false;
        };
    }

    /** True if the update or rollback is in progress or paused. */
    public static boolean isUnfinished(Rollout rollout) {
        return isInProgress(rollout) || isPaused(rollout);
    }

    /** True if a failure or the progress deadline has paused the rollout. */
    public static boolean isPausedByFailure(Rollout rollout) {
        return isPaused(rollout) && (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE
                || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS);
    }

    /** Returns the time at which the rollout was paused; empty if it is not paused. */
    public static Optional<Timestamp> pausedAt(Rollout rollout) {
        return isPaused(rollout) ? Optional.of(rollout.getPausedAt()) : Optional.empty();
    }

    /** True if the rollout is a rollback to an older revision. */
    public static boolean isRollback(RolloutOrBuilder rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }

    /** True if the rollout is a rollback that is stored, but whose target is not the service's revision yet. */
    public static boolean isPartialRollback(Rollout rollout, Service service) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                && rollout.getFromRevision() == service.getRevision()
                && rollout.getToRevision() != service.getRevision();
    }

    /** Returns the percentages of the share stages that an unfinished update has not passed, the current one first. */
    public static List<Integer> remainingShares(RolloutOrBuilder rollout) {
        List<Share> shares = rollout.getPolicy().getSharesList();
        return shares.isEmpty() || rollout.getPromoted() || !isUnfinishedUpdate(rollout)
                ? List.of()
                : shares.stream().skip(rollout.getPassedShares()).map(Share::getPercent).toList();
    }

    /** True if a canary or share stage ends after a time, rather than by a user's approval. */
    public static boolean hasCanaryWait(Rollout rollout) {
        return StateTime.millis(rollout.getPolicy().getCanaryWait()) > 0;
    }

    /** True if the rollout is an unfinished update that is judged by the responses to the service's domains. */
    public static boolean isJudged(Service service, RolloutOrBuilder rollout) {
        return service.getEndpoint().getDomainsList().stream().anyMatch(domain -> domain.getRedirect().isEmpty())
                && !service.getRemoved() && rollout.getToRevision() == service.getRevision()
                && isUnfinishedUpdate(rollout) && !rollout.getPolicy().getNoJudge();
    }

    /** True if the rollout is an update, not a rollback, and is in progress or paused. */
    public static boolean isUnfinishedUpdate(RolloutOrBuilder rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_PAUSED -> true;
            default -> false;
        };
    }

    /** True if the service's rollout updates the task's slot start-first. */
    public static boolean startsFirst(ClusterState state, Task task) {
        return state.rollout(task.getServiceId()).flatMap(rollout -> progressOf(rollout, task.getSlot()))
                .filter(slot -> slot.getOrder() == UpdateConfig.Order.START_FIRST).isPresent();
    }

    /** Returns a slot's progress. Uses binary search, because the entries are sorted and may number thousands. */
    public static Optional<SlotProgress> progressOf(Rollout rollout, int slot) {
        List<SlotProgress> slots = rollout.getSlotsList();
        int low = 0;
        int high = slots.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            SlotProgress entry = slots.get(middle);
            if (entry.getSlot() == slot) {
                return Optional.of(entry);
            } else if (entry.getSlot() < slot) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Optional.empty();
    }
}
