package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Implements a rollout's planned pauses: after its canary, after the stages of its policy, and after the steps that a
 * user requested. A stage is reached when its number of slots has been started, all of them have settled, and the last
 * one has been monitored for the monitor time. Share stages limit the slots too, but {@link ShareStages} ends them.
 */
record SlotStages(RoundContext round) implements Stages {

    /**
     * Acts once no updated slot is left. Without replicas the rollout pauses, because it would otherwise complete. It
     * continues when the service is large enough for its stage, and so reaches that stage again.
     */
    @Override
    public void followScaling() {
        Rollout.Builder rollout = round.progress().rollout();
        if (!RolloutStates.isUnfinishedUpdate(rollout) || !RolloutStates.remainingShares(rollout).isEmpty()
                || hasUpdatedSlot()) {
            return;
        }
        if (round.progress().isAdvancing() && round.service().hasReplicated()
                && round.service().getReplicated().getReplicas() == 0) {
            policyStageFor(rollout.getSlotsTotal()).ifPresent(stage -> RolloutTransitions.pause(rollout, stage.cause(),
                    describeLackOfReplicas(stage.cause()), StateTime.wallTime(round.state(), round.nowMillis())));
        }
        if (!RolloutStates.isPausedAtStage(rollout)) {
            return;
        }
        round.progress().requeueStarted();
        if (policyStageFor(round.policy().slots()).isPresent()) {
            RolloutStart.resume(rollout, round.policy(), round.nowMillis()).setSlotsTotal(round.policy().slots());
        } else {
            RolloutTransitions.pause(rollout, rollout.getPauseCause(), describeLackOfReplicas(rollout.getPauseCause()),
                    RolloutStates.pausedAt(rollout.buildPartial()).orElseThrow());
        }
    }

    private boolean hasUpdatedSlot() {
        return !round.active().finished().isEmpty() || !round.givenUp().isEmpty() || round.transitions().stream()
                .anyMatch(transition -> !transition.isDirty() || round.progress().started(transition.number()));
    }

    /** Returns the next stage of the policy at which a service with that many slots would wait. */
    private Optional<Stage> policyStageFor(int slots) {
        return Stage.upcoming(round.progress().rollout(), round.policy().config(), slots).stream()
                .filter(stage -> stage.cause() != PauseCause.PAUSE_CAUSE_STEP && stage.holdsUp(slots)).findFirst();
    }

    @Override
    public boolean isReached() {
        return nextStage().filter(next -> next.percent() == 0 && round.progress().started() >= next.slots())
                .isPresent()
                && !round.hasSlotInProgress() && round.hasWorkLeft();
    }

    @Override
    public void updateTimers(boolean reached) {
        if (!reached) {
            // A canary that is being monitored may have grown because the service was scaled up.
            round.progress().rollout().clearCanaryUntilClockMillis();
        }
    }

    /** A canary with a wait time is passed automatically after that time; every other stage pauses. */
    @Override
    public OptionalLong pauseOrPass() {
        Rollout.Builder rollout = round.progress().rollout();
        long monitoredUntil = round.progress().lastSettledMillis() + round.policy().monitorMillis();
        if (round.nowMillis() < monitoredUntil) {
            return OptionalLong.of(monitoredUntil);
        }
        PauseCause cause = nextStage().orElseThrow().cause();
        if (cause != PauseCause.PAUSE_CAUSE_CANARY || round.policy().canaryWaitMillis() == 0) {
            RolloutTransitions.pause(rollout, cause,
                    pauseMessage(cause, round.progress().started(), rollout.getSlotsTotal()),
                    StateTime.wallTime(round.state(), round.nowMillis()));
            return OptionalLong.empty();
        }
        long until = round.progress().lastSettledMillis() + round.policy().canaryWaitMillis();
        if (round.nowMillis() < until) {
            rollout.setCanaryUntilClockMillis(until);
            return OptionalLong.of(until);
        }
        pass(rollout, round.progress().started());
        round.progress().recordProgress(round.nowMillis(), round.policy());
        return OptionalLong.empty();
    }

    /** Marks all stages up to the given number of slots as passed. */
    static void pass(Rollout.Builder rollout, int slots) {
        rollout.setReleasedSlots(Math.max(rollout.getReleasedSlots(), slots)).clearCanaryUntilClockMillis();
        if (rollout.getStepUntilSlots() <= slots) {
            rollout.clearStepUntilSlots();
        }
    }

    private Optional<Stage> nextStage() {
        return round.progress().nextStage(round.policy());
    }

    private static String describeLackOfReplicas(PauseCause cause) {
        return "with too few replicas for its " + (cause == PauseCause.PAUSE_CAUSE_CANARY ? "canary" : "stage")
                + ": add some to continue, or promote or abort it";
    }

    private static String pauseMessage(PauseCause cause, int started, int total) {
        String done = started + " of " + total + " tasks";
        return switch (cause) {
            case PAUSE_CAUSE_CANARY -> "after its canary of " + done + ": promote, resume or abort it";
            case PAUSE_CAUSE_STEP -> "after the requested steps, " + done;
            default -> "after a stage of " + done + ": resume or promote it";
        };
    }
}
