package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Shares;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A planned pause of a rollout after a number of finished slots. A canary is the first stage, and may be passed
 * automatically.
 *
 * @param cause CANARY, STAGE or STEP
 */
public record Stage(int slots, PauseCause cause) {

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
        if (rollout.getStepUntilSlots() > 0) {
            stages.add(new Stage(rollout.getStepUntilSlots(), PauseCause.PAUSE_CAUSE_STEP));
        }
        stages.sort(Comparator.comparingInt(Stage::slots));
        return stages;
    }
}
