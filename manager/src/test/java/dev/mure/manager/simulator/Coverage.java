package dev.mure.manager.simulator;

import java.util.Set;

/** Collects the checks and the rare situations that one history reaches. A history runs on a single thread. */
final class Coverage {
    private static final ScopedValue<Set<String>> REACHED = ScopedValue.newInstance();

    private Coverage() {}

    /** Runs a history, and adds what it records to the set. */
    static void collect(Set<String> reached, Runnable history) {
        ScopedValue.where(REACHED, reached).run(history);
    }

    static void record(String name) {
        if (REACHED.isBound()) {
            REACHED.get().add(name);
        }
    }
}
