package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Shares;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A planned pause of a rollout after a number of finished slots. A canary is the first stage, and may be passed
 * automatically, like a share stage.
 *
 * @param cause CANARY, STAGE or STEP
 * @param percent the share of the requests that the new revision gets in a share stage; 0 in other stages
 */
public record Stage(int slots, PauseCause cause, int percent) {

    public Stage(int slots, PauseCause cause) {
        this(slots, cause, 0);
    }

    /** Returns a share stage: enough slots to carry the share, but if possible not all. */
    static Stage ofShare(int percent, int total) {
        int slots = Shares.of(Share.newBuilder().setPercent(percent).build(), total);
        return new Stage(Math.max(1, Math.min(slots, total - 1)), PauseCause.PAUSE_CAUSE_CANARY, percent);
    }

    /** True if the stage holds up a service of the given size. Only a share stage does so after the last slot. */
    public boolean holdsUp(int total) {
        return percent > 0 || slots < total;
    }

    /**
     * Returns the stages that the rollout has not passed yet, nearest first.
     *
     * @param total the number of slots of the service, to which percentages refer
     */
    public static List<Stage> upcoming(RolloutOrBuilder rollout, UpdateConfig policy, int total) {
        List<Stage> stages = new ArrayList<>();
        if (!rollout.getPromoted()) {
            if (policy.hasCanary()) {
                stages.add(new Stage(Math.max(1, Shares.of(policy.getCanary(), total)), PauseCause.PAUSE_CAUSE_CANARY));
            }
            policy.getPauseAfterList()
                    .forEach(share -> stages.add(new Stage(Shares.of(share, total), PauseCause.PAUSE_CAUSE_STAGE)));
            stages.removeIf(stage -> stage.slots <= rollout.getReleasedSlots());
        }
        RolloutStates.remainingShares(rollout).forEach(percent -> stages.add(ofShare(percent, total)));
        if (rollout.getStepUntilSlots() > 0) {
            stages.add(new Stage(rollout.getStepUntilSlots(), PauseCause.PAUSE_CAUSE_STEP));
        }
        stages.sort(Comparator.comparingInt(Stage::slots));
        return stages;
    }
}
