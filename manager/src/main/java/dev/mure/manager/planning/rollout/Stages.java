package dev.mure.manager.planning.rollout;

import java.util.OptionalLong;

/** The planned pauses of one kind in a rollout: by number of slots, or by share of requests. */
interface Stages {

    /** Keeps the current stage across scaling, by pausing the rollout or by letting it reach the stage again. */
    void followScaling();

    /** True if the rollout has reached its next stage of this kind. */
    boolean isReached();

    /** Starts or resets the stage's timers in the rollout. */
    void updateTimers(boolean reached);

    /**
     * Ends the stage that has been reached, if its time is up: pauses the rollout, or lets it continue.
     *
     * @return the time of the next check, if the stage lasts until then
     */
    OptionalLong pauseOrPass();
}
