package dev.mure.spec;

import dev.mure.v1.RemovedSlots;
import java.util.stream.Collectors;

/** Names the slots that a scale-down removes. */
public final class RemovedSlotsText {

    private RemovedSlotsText() {}

    /** Returns, for example, {@code slots 5, 4 (1 at a time)}. */
    public static String format(RemovedSlots slots) {
        int unnamed = slots.getCount() - slots.getNumbersCount();
        return (slots.getCount() == 1 ? "slot " : "slots ")
                + slots.getNumbersList().stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (unnamed > 0 ? " and " + unnamed + " more" : "")
                + (slots.getAtOnce() > 0 ? " (" + slots.getAtOnce() + " at a time)" : "");
    }
}
