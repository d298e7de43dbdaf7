package dev.mure.agent.session;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * Selects the next manager to connect to: first the one that served the last session, then all others in random order,
 * so that the agents of a failed manager spread over the rest. Not thread-safe.
 */
final class ManagerSelector {

    private final List<String> configured;
    private final Random random;
    private final Set<String> known = new LinkedHashSet<>();
    private final Deque<String> round = new ArrayDeque<>();
    private Optional<String> lastConnected = Optional.empty();

    /**
     * Creates a selector. At least one of the two lists must be non-empty.
     *
     * @param configured the addresses given at startup, which are never dropped
     * @param learned the addresses that an earlier run of the agent received from the cluster
     */
    ManagerSelector(List<String> configured, List<String> learned, Random random) {
        this.configured = List.copyOf(configured);
        this.random = random;
        known.addAll(learned);
        known.addAll(configured);
        if (known.isEmpty()) {
            throw new IllegalArgumentException("no manager address");
        }
    }

    /** Returns the next manager to try. Each round of {@link #size} attempts returns every manager once. */
    String next() {
        if (round.isEmpty()) {
            List<String> shuffled = new ArrayList<>(known);
            Collections.shuffle(shuffled, random);
            lastConnected.filter(shuffled::contains)
                    .ifPresent(preferred -> Collections.swap(shuffled, 0, shuffled.indexOf(preferred)));
            round.addAll(shuffled);
        }
        return round.removeFirst();
    }

    int size() {
        return known.size();
    }

    /** Records that the manager serves this agent, so that it is tried first after the session. */
    void onConnected(String manager) {
        lastConnected = Optional.of(manager);
        round.clear();
    }

    /** Records that the session with the manager was lost, so that it is tried last in the next round. */
    void onDisconnected(String manager) {
        if (lastConnected.filter(manager::equals).isPresent()) {
            lastConnected = Optional.empty();
            round.clear();
            List<String> others = new ArrayList<>(known);
            others.remove(manager);
            Collections.shuffle(others, random);
            round.addAll(others);
            round.add(manager);
        }
    }

    /** Replaces the known managers with the cluster's list. The configured addresses are retained. */
    void update(Collection<String> managers) {
        known.clear();
        known.addAll(managers);
        known.addAll(configured);
        round.removeIf(manager -> !known.contains(manager));
    }
}
