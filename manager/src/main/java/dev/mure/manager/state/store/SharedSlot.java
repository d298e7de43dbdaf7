package dev.mure.manager.state.store;

import java.util.Comparator;

/** A slot that has several tasks on the same node. */
public record SharedSlot(String serviceId, int slot) implements Comparable<SharedSlot> {

    private static final Comparator<SharedSlot> ORDER =
            Comparator.comparing(SharedSlot::serviceId).thenComparingInt(SharedSlot::slot);

    @Override
    public int compareTo(SharedSlot other) {
        return ORDER.compare(this, other);
    }
}
