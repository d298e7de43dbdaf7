package dev.mure.manager.replication.raft.random;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** The random draws of one thread. */
final class Dice {

    private final SplittableRandom random;

    Dice(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Returns independent dice for another thread. */
    Dice split() {
        return new Dice(random.nextLong());
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Returns a number from {@code min} to {@code max}, inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    Duration upTo(Duration max) {
        return Duration.ofNanos(random.nextLong(max.toNanos()));
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
