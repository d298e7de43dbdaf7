package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.state.events.TaskKills;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.LostTime;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Task;
import java.util.Optional;

/** Finds the kills, failed hooks and waits of a completed rollout that the user can avoid, from the tasks that the state retains. */
public final class LostTimes {

    /** A user who has set a shorter grace period expects the kill. */
    private static final long MIN_GRACE_MILLIS = 3_000;
    private static final long DEFAULT_START_INTERVAL_MILLIS = 5_000;

    private LostTimes() {}

    /** Returns empty if the rollout has not completed, or lost no time. */
    public static Optional<LostTime> of(ClusterState state, Rollout rollout) {
        if (!rollout.hasCompletedAt()) {
            return Optional.empty();
        }
        long stopMillis = 0;
        long checkMillis = 0;
        LostTime.Builder lost = LostTime.newBuilder();
        for (Task task : state.tasksOfService(rollout.getServiceId())) {
            ContainerStatus container = task.getStatus().getContainer();
            if (task.getRevision() == rollout.getToRevision()) {
                if (task.getStatus().getRunningClockMillis() >= rollout.getStartedClockMillis()) {
                    checkMillis = Math.max(checkMillis, container.getHealthCheckWaitMillis());
                }
            } else if (task.getStatus().getClockMillis() >= rollout.getStartedClockMillis()) {
                if (TaskKills.wasKilled(task)) {
                    stopMillis = Math.max(stopMillis, expiredGraceMillis(task));
                }
                if (container.hasFailedHook()) {
                    lost.setFailedHook(container.getFailedHook());
                }
            }
        }
        if (stopMillis == 0 && checkMillis == 0 && !lost.hasFailedHook()) {
            return Optional.empty();
        }
        HealthConfig health = spec(state, rollout.getServiceId(), rollout.getToRevision()).getHealth();
        return Optional.of(lost.setStopGraceMillis(stopMillis).setHealthCheckWaitMillis(checkMillis)
                .setLongStartInterval(StateTime.millis(health.getStartInterval()) > DEFAULT_START_INTERVAL_MILLIS)
                .build());
    }

    private static ContainerSpec spec(ClusterState state, String serviceId, long revision) {
        return state.revision(serviceId, revision).orElseGet(Revision::getDefaultInstance).getTask().getContainer();
    }

    private static long expiredGraceMillis(Task killed) {
        long graceMillis = StateTime.millis(killed.getStatus().getContainer().getKilledAfter());
        return graceMillis < MIN_GRACE_MILLIS ? 0 : graceMillis;
    }
}
