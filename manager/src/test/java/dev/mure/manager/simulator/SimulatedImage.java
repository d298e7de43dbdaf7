package dev.mure.manager.simulator;

import java.util.Locale;
import java.util.Random;

/** Behaviour of a simulated container's image. It is encoded in the image name, so that a task's spec determines it. */
enum SimulatedImage {
    /** Runs indefinitely, apart from injected faults. */
    GOOD,
    /** Runs indefinitely, but starts slowly. */
    SLOW,
    /** Does not exist in the registry. */
    MISSING,
    /** Fails on start. */
    CRASHES,
    /** Fails some time after it has started. */
    CRASHES_LATER,
    /** Fails immediately, later or never, at random. */
    FLAPS,
    /** Starts but never becomes healthy. */
    NEVER_HEALTHY,
    /** Cannot be prepared on some nodes because of an infrastructure failure; runs indefinitely on the others. */
    PICKY,
    /** Exits on its own with code 0. */
    COMPLETES;

    String tagged(long tag) {
        return name().toLowerCase(Locale.ROOT) + ":" + tag;
    }

    static SimulatedImage of(String reference) {
        return valueOf(reference.substring(0, reference.indexOf(':')).toUpperCase(Locale.ROOT));
    }

    static SimulatedImage random(Random random) {
        return random.nextInt(100) < 50 ? GOOD : values()[random.nextInt(values().length)];
    }

    /** True if a task of this image runs indefinitely once it has started. */
    boolean isLongRunning() {
        return this == GOOD || this == SLOW;
    }

    /** True if the node can prepare the image. The result varies by tag. */
    static boolean canRunOn(String reference, String nodeId) {
        return of(reference) != PICKY || (reference.toUpperCase(Locale.ROOT) + nodeId).hashCode() % 2 == 0;
    }
}
