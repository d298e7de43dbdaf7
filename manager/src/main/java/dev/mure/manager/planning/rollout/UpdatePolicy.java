package dev.mure.manager.planning.rollout;

import com.google.protobuf.Duration;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.DisruptionBudget;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.ShutdownDelay;
import dev.mure.spec.domain.DrainPeriod;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig;

/**
 * An {@code UpdateConfig} resolved to the values that the rollout rules use, for a service of a given size.
 *
 * @param slots the number of slots, to which percentages refer
 * @param drainMillis the time for which an old task may keep serving: its shutdown delay plus its drain period
 */
public record UpdatePolicy(UpdateConfig config, int slots, long drainMillis) {

    private static final long DEFAULT_PROGRESS_DEADLINE_MILLIS = 10 * 60_000;

    public static UpdatePolicy of(Service service, UpdateConfig config, int slots) {
        return new UpdatePolicy(config, slots,
                ShutdownDelay.millis(service) + DrainPeriod.millis(service.getEndpoint()));
    }

    /** Returns the maximum number of slots in progress concurrently. */
    int lanes() {
        return DisruptionBudget.lanes(config.getParallelism(), slots);
    }

    long delayMillis() {
        return StateTime.millis(config.getDelay());
    }

    long monitorMillis() {
        return MinHealthy.monitorMillis(config);
    }

    /** Returns how long the rollout keeps monitoring after a slot has settled before it may complete. */
    public long finalMonitorMillis() {
        return delayMillis() >= monitorMillis() ? delayMillis() + 1_000 : monitorMillis();
    }

    /**
     * Returns the maximum time that a new task must run before it counts as healthy. With share stages, a slot may be
     * updated start-first whatever the order.
     */
    long minHealthyMillis() {
        return MinHealthy.maxMillis(config.getSharesCount() > 0
                ? config.toBuilder().setOrder(UpdateConfig.Order.START_FIRST).build()
                : config);
    }

    long startDeadlineMillis() {
        return RolloutStates.startDeadlineMillis(config);
    }

    /**
     * Returns the state time by which a slot that starts or swaps at the given time must be healthy. A long grace period
     * is not granted in advance, or it would hide a new task that hangs: {@link SlotOutcomes} adds what is used of it.
     */
    long slotDeadline(SlotTransition transition, long atMillis) {
        long maxAdvance = Math.max(startDeadlineMillis(), TaskStop.DEFAULT_GRACE_MILLIS);
        return startDeadline(atMillis + transition.stopDelayMillis() + Math.min(transition.graceMillis(), maxAdvance));
    }

    /** Returns the state time by which a task that may start at the given time must be healthy. */
    public long startDeadline(long atMillis) {
        return atMillis + startDeadlineMillis() + minHealthyMillis();
    }

    /** Returns the configured progress deadline, but at least the time that a single slot may take. */
    long progressDeadlineMillis() {
        return Math.max(orDefault(config.getProgressDeadline(), DEFAULT_PROGRESS_DEADLINE_MILLIS),
                startDeadlineMillis() + minHealthyMillis());
    }

    /**
     * Returns the state time by which the next slot must become healthy, if the rollout last made progress at the given
     * time.
     */
    public long progressDeadline(long atMillis) {
        return atMillis + drainMillis + progressDeadlineMillis();
    }

    UpdateConfig.FailureAction failureAction() {
        return config.getFailureAction();
    }

    /**
     * True if the share of failed slots is strictly greater than the maximum ratio. Compares in single precision, like
     * the config value.
     */
    boolean exceedsFailureRatio(int failed, int slotsToUpdate) {
        return (float) failed / Math.max(1, slotsToUpdate) > config.getMaxFailureRatio();
    }

    /** True for stop-first updates, in which new tasks are prepared before their slots get a lane. */
    boolean preparesAhead() {
        return switch (config.getOrder()) {
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> true;
            case START_FIRST, AUTO -> false;
        };
    }

    /** Returns how long the canary is monitored before it is promoted automatically; 0 if a user must promote it. */
    long canaryWaitMillis() {
        return StateTime.millis(config.getCanaryWait());
    }

    private static long orDefault(Duration duration, long defaultMillis) {
        long millis = StateTime.millis(duration);
        return millis > 0 ? millis : defaultMillis;
    }
}
