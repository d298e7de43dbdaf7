package dev.mure.manager.planning.rollout;

import com.google.protobuf.Duration;
import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.MinHealthy;
import dev.mure.manager.planning.StateTime;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig;

/**
 * An UpdateConfig in the terms of the rules, for a service of a certain size.
 *
 * @param slots what percentages refer to
 * @param drainMillis how long an old task may go on serving: its shutdown delay and its drain period
 */
public record UpdatePolicy(UpdateConfig config, int slots, long drainMillis) {

    private static final long DEFAULT_PROGRESS_MILLIS = 10 * 60_000;

    public static UpdatePolicy of(Service service, UpdateConfig config, int slots) {
        return new UpdatePolicy(config, slots,
                ShutdownDelay.millis(service) + StateTime.millis(service.getEndpoint().getDrainPeriod()));
    }

    /** How many slots may be in work at once. */
    int lanes() {
        return DisruptionBudget.lanes(config.getParallelism(), slots);
    }

    long delayMillis() {
        return StateTime.millis(config.getDelay());
    }

    long monitorMillis() {
        return MinHealthy.monitorMillis(config);
    }

    /** How long the rollout watches after a settled slot before it may complete. */
    long watchMillis() {
        return delayMillis() >= monitorMillis() ? delayMillis() + 1_000 : monitorMillis();
    }

    /** How long a new task may have to run until it is good. */
    long minHealthyMillis() {
        return MinHealthy.mostMillis(config);
    }

    long startDeadlineMillis() {
        return DisruptionBudget.startDeadlineMillis(config);
    }

    /** Never shorter than what a single slot may take. */
    long progressDeadlineMillis() {
        return Math.max(orDefault(config.getProgressDeadline(), DEFAULT_PROGRESS_MILLIS),
                startDeadlineMillis() + minHealthyMillis());
    }

    /** State time by which the next slot has to be good, if the rollout got on at that one. */
    public long progressDeadline(long atMillis) {
        return atMillis + drainMillis + progressDeadlineMillis();
    }

    UpdateConfig.FailureAction failureAction() {
        return config.getFailureAction();
    }

    /** Strictly more than the ratio, in single precision like the config's. */
    boolean tooMany(int failed, int slotsToMove) {
        return (float) failed / Math.max(1, slotsToMove) > config.getMaxFailureRatio();
    }

    /** New tasks are prepared ahead of their turn where each takes the place of an old one. */
    boolean preparesAhead() {
        return switch (config.getOrder()) {
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> true;
            case START_FIRST, AUTO -> false;
        };
    }

    /** How long the canary is watched before it is promoted by itself; 0 = until somebody says so. */
    long canaryWaitMillis() {
        return StateTime.millis(config.getCanaryWait());
    }

    private static long orDefault(Duration duration, long otherwise) {
        long millis = StateTime.millis(duration);
        return millis > 0 ? millis : otherwise;
    }
}
