package dev.mure.manager.simulator;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/**
 * Fault probabilities and delays of a simulation. Each history draws its own mix, and the faults stop towards its end.
 */
final class FaultMix {

    /** The grace period of a worker, whose tasks may need all of it. */
    static final long WORKER_GRACE_MILLIS = 30 * 60_000;

    private final Random random;
    private final boolean splitPlans;
    private final int lossPercent;
    private final int crashPercent;
    private final int engineFailurePercent;
    private final int slowness;
    private final Set<String> unreachableImages = new HashSet<>();
    private boolean stopped;
    private int maxSlowStops;
    private int slowStops;

    FaultMix(Random random) {
        this.random = random;
        splitPlans = random.nextInt(3) == 0;
        lossPercent = random.nextBoolean() ? 0 : random.nextInt(30);
        crashPercent = random.nextBoolean() ? 0 : random.nextInt(10);
        engineFailurePercent = random.nextInt(3) > 0 ? 0 : random.nextInt(30);
        slowness = 1 + random.nextInt(10);
    }

    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    boolean splitsPlan() {
        return !stopped && splitPlans;
    }

    long commitDelay() {
        return random.nextInt(stopped ? 3 : 20);
    }

    /** Returns the latency of a message, which is occasionally very high. */
    long messageDelay() {
        return !stopped && random.nextInt(40) == 0 ? random.nextInt(10_000) : random.nextInt(30);
    }

    boolean losesMessage() {
        return !stopped && random.nextInt(100) < lossPercent;
    }

    boolean duplicatesMessage() {
        return !stopped && random.nextInt(100) < lossPercent;
    }

    boolean healthyTaskCrashes() {
        return !stopped && random.nextInt(100) < crashPercent;
    }

    /** True if creating a container fails for a reason unrelated to its image or spec. */
    boolean engineFails() {
        return !stopped && random.nextInt(100) < engineFailurePercent;
    }

    /** Makes the pulls of an image wait until {@link #restoreRegistry}. */
    void takeRegistryAway(String image) {
        unreachableImages.add(image);
    }

    void restoreRegistry() {
        unreachableImages.clear();
    }

    boolean isRegistryAway(String image) {
        return unreachableImages.contains(image);
    }

    long prepareTime() {
        return random.nextInt(300 * slowness);
    }

    long startTime() {
        return random.nextInt(100 * slowness);
    }

    long slowStartDelay() {
        return random.nextInt(20_000);
    }

    /** Makes all services workers. The number is limited, so that the history ends. */
    void allowSlowStops(int count) {
        maxSlowStops = count;
    }

    long graceMillis() {
        return maxSlowStops > 0 ? WORKER_GRACE_MILLIS : 10_000;
    }

    /** Returns the time that slow stops may add to the history. */
    long slowStopMillis() {
        return maxSlowStops * WORKER_GRACE_MILLIS;
    }

    long stopTime() {
        if (slowStops < maxSlowStops && random.nextBoolean()) {
            slowStops++;
            return random.nextLong(WORKER_GRACE_MILLIS);
        }
        return random.nextInt(1_200 * slowness);
    }

    /** A hook that hangs counts as a slow stop. */
    long hookTime() {
        if (slowStops < maxSlowStops && random.nextBoolean()) {
            slowStops++;
            return WORKER_GRACE_MILLIS;
        }
        return random.nextInt(1_200 * slowness);
    }

    long lifetime() {
        return random.nextInt(15_000);
    }
}
