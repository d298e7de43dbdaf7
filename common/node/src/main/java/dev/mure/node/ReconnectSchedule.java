package dev.mure.node;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Decides when an agent without a session calls which manager. It tries the managers in rounds, each in random order,
 * so that the agents of a failed manager spread over the rest. In a large cluster they also spread over time: the
 * <em>reconnect window</em>, from which managers derive their own timeouts. Pure. Only {@link #window} is thread-safe.
 */
public final class ReconnectSchedule {

    /** Up to this many agents can all reconnect at once. */
    public static final int SMALL_CLUSTER_NODES = 30;

    /** About the CPU time that a handshake and an opening cost a manager whose JVM is still cold. */
    private static final Duration WINDOW_PER_NODE = Duration.ofMillis(8);
    private static final Duration MAX_WINDOW = Duration.ofMinutes(1);
    /** An agent may be the only one that has lost its session, and must then be back within the usual grace period. */
    private static final Duration MAX_FIRST_SPREAD = Duration.ofSeconds(2);
    private static final int SKIPPED_ROUNDS_AFTER_SILENT_SESSION = 5;
    /** Fewer, because an attempt also times out on a manager that is merely busy. */
    private static final int SKIPPED_ROUNDS_AFTER_SILENT_ATTEMPT = 2;

    /** How a session, or an attempt to open one, has ended. */
    public enum Failure {
        /** The connection failed or was closed, or the manager sent the agent away. */
        REFUSED,
        /** The manager did not respond in time. */
        SILENT
    }

    private final List<String> configured;
    private final Duration minDelay;
    private final Duration maxRoundDelay;
    private final Random random;
    private final Set<String> known = new LinkedHashSet<>();
    private final Deque<String> round = new ArrayDeque<>();
    /** The first round in which each silent manager is tried again. */
    private final Map<String, Integer> skippedUntilRound = new HashMap<>();

    private volatile Duration window = Duration.ZERO;
    private int rounds;
    /** The number of timeouts and failed rounds since the last session. */
    private int backOffs;

    /**
     * Creates a schedule. At least one of the two lists must be non-empty.
     *
     * @param configured the addresses given at startup, which are never dropped
     * @param learned the addresses that an earlier run of the agent received from the cluster
     * @param minDelay the delay after a failed attempt in the first round; doubles with every round
     * @param maxRoundDelay the maximum sum of those delays in one round
     */
    public ReconnectSchedule(List<String> configured, List<String> learned, Duration minDelay, Duration maxRoundDelay,
            Random random) {
        this.configured = List.copyOf(configured);
        this.minDelay = minDelay;
        this.maxRoundDelay = maxRoundDelay;
        this.random = random;
        update(learned);
        if (known.isEmpty()) {
            throw new IllegalArgumentException("no manager address");
        }
    }

    /** Returns the reconnect window of a cluster with this many nodes; zero for a small one. */
    public static Duration windowOf(int nodes) {
        return min(WINDOW_PER_NODE.multipliedBy(Math.max(0, nodes - SMALL_CLUSTER_NODES)), MAX_WINDOW);
    }

    /** Returns the window that a manager announced last. */
    public Duration window() {
        return window;
    }

    public void setWindow(Duration announced) {
        window = announced.isNegative() ? Duration.ZERO : min(announced, MAX_WINDOW);
    }

    /** Replaces the known managers with the cluster's list. The configured addresses are retained. */
    public void update(Collection<String> managers) {
        known.clear();
        known.addAll(managers);
        known.addAll(configured);
        round.retainAll(known);
    }

    /** Returns the next manager to try. */
    public String next() {
        if (round.isEmpty()) {
            startRound();
        }
        return round.removeFirst();
    }

    /** Returns the delay before the first attempt after a session. Its manager is tried last, if at all. */
    public Duration afterSession(String manager, Failure failure) {
        rounds = 0;
        backOffs = 0;
        skippedUntilRound.clear();
        round.clear();
        skipIfSilent(manager, failure, SKIPPED_ROUNDS_AFTER_SILENT_SESSION);
        startRound();
        if (round.remove(manager)) {
            round.addLast(manager);
        }
        return retryDelay(0).plus(upTo(min(window.dividedBy(4), MAX_FIRST_SPREAD)));
    }

    /** Returns the delay after an attempt that has opened no session. */
    public Duration afterAttempt(String manager, Failure failure) {
        skipIfSilent(manager, failure, SKIPPED_ROUNDS_AFTER_SILENT_ATTEMPT);
        Duration delay = retryDelay(round.isEmpty() ? rounds : rounds - 1);
        if (failure == Failure.REFUSED && !round.isEmpty()) {
            return delay;
        }
        // The managers may be overloaded, and retrying at once would keep them so.
        return delay.plus(upTo(new ExponentialBackoff(window.dividedBy(2), window).delay(backOffs++)));
    }

    /** Each attempt on a dead host costs a whole timeout, during which the node's grace period runs. */
    private void skipIfSilent(String manager, Failure failure, int skippedRounds) {
        if (failure == Failure.SILENT) {
            skippedUntilRound.put(manager, rounds + skippedRounds);
        }
    }

    /** If all managers are being skipped, the round has those that are due first. */
    private void startRound() {
        int firstDue = known.stream().mapToInt(manager -> skippedUntilRound.getOrDefault(manager, 0)).min().orElse(0);
        List<String> managers = new ArrayList<>();
        for (String manager : known) {
            if (skippedUntilRound.getOrDefault(manager, 0) <= Math.max(rounds, firstDue)) {
                managers.add(manager);
            }
        }
        Collections.shuffle(managers, random);
        round.addAll(managers);
        rounds++;
    }

    private Duration retryDelay(int failedRounds) {
        Duration half =
                new ExponentialBackoff(minDelay, maxRoundDelay.dividedBy(known.size())).delay(failedRounds)
                        .dividedBy(2);
        return half.plus(upTo(half));
    }

    private Duration upTo(Duration max) {
        return Duration.ofNanos(random.nextLong(max.toNanos() + 1));
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
