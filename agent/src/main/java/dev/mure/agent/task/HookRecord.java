package dev.mure.agent.task;

import java.time.Duration;

/**
 * The progress of a container's stop hooks.
 *
 * @param number the last hook that has begun, from 1
 * @param sinceNanos the start of the phase, by {@link System#nanoTime}
 * @param usedBefore the time that the hooks had taken by then
 */
record HookRecord(long pid, int number, Phase phase, long sinceNanos, Duration usedBefore) implements StopProgress {

    /** The names are stored. */
    enum Phase {
        /** The hook must not be started again, and may still run. */
        BEGUN,
        /** The hook is over. The time until the next one begins, as when the agent is away, does not count. */
        ENDED,
        /** No further hook runs. */
        FAILED
    }

    /** Returns the state before the first hook. */
    static HookRecord none(long pid) {
        return new HookRecord(pid, 0, Phase.ENDED, System.nanoTime(), Duration.ZERO);
    }

    HookRecord withNextBegun() {
        return new HookRecord(pid, number + 1, Phase.BEGUN, System.nanoTime(), used());
    }

    /** Returns the state between this hook and the next. */
    HookRecord endedAfter(Duration used) {
        return new HookRecord(pid, number, Phase.ENDED, System.nanoTime(), used);
    }

    HookRecord asFailed() {
        return new HookRecord(pid, number, Phase.FAILED, System.nanoTime(), used());
    }

    boolean isOver(int hooks) {
        return phase == Phase.FAILED || (phase == Phase.ENDED && number >= hooks);
    }

    /** Returns the time that the hooks have taken. */
    Duration used() {
        return phase == Phase.BEGUN ? usedBefore.plus(age()) : usedBefore;
    }

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - sinceNanos);
    }
}
