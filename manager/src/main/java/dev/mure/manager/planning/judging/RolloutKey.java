package dev.mure.manager.planning.judging;

import dev.mure.v1.Rollout;

/** Identifies a rollout. A resume after a failure changes the start time, and so resets the judges. */
record RolloutKey(String serviceId, long revision, long startedMillis) {
    static RolloutKey of(Rollout rollout) {
        return new RolloutKey(rollout.getServiceId(), rollout.getToRevision(), rollout.getStartedClockMillis());
    }
}
