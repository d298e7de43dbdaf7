package dev.mure.client.transport;

import java.util.List;
import java.util.StringJoiner;

/**
 * The managers of one cluster in round-robin order, and the one at which the next call starts. Thread-safe.
 *
 * @param <M> the address of a manager, or a connection to it
 */
public final class ManagerRing<M> {
    private final List<M> managers;
    private int preferred;

    public ManagerRing(List<? extends M> managers) {
        if (managers.isEmpty()) {
            throw new IllegalArgumentException("managers: none (expected: at least one)");
        }
        this.managers = List.copyOf(managers);
    }

    public List<M> all() {
        return managers;
    }

    public int size() {
        return managers.size();
    }

    /** Returns the manager that responded last, or its successor if it has failed since. */
    public M preferred() {
        return managers.get(preferredIndex());
    }

    synchronized int preferredIndex() {
        return preferred;
    }

    synchronized void prefer(int index) {
        preferred = index;
    }

    /** Returns the index after a failed manager. Later calls skip it too, so that short deadlines get past it. */
    synchronized int skip(int failed) {
        int next = (failed + 1) % managers.size();
        if (preferred == failed) {
            preferred = next;
        }
        return next;
    }

    /** Lists the managers, for messages. */
    @Override
    public String toString() {
        StringJoiner list = new StringJoiner(", ");
        for (M manager : managers) {
            list.add(String.valueOf(manager));
        }
        return list.toString();
    }
}
