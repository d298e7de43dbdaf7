package dev.mure.spec;

import dev.mure.v1.RemovedSlots;
import dev.mure.v1.ReplacedSlots;
import java.util.List;
import java.util.stream.Collectors;

/** Names the slots that a plan removes or replaces. */
public final class SlotsText {

    private SlotsText() {}

    /** Returns, for example, {@code slots 5, 4 (1 at a time)}. */
    public static String format(RemovedSlots slots) {
        return format(slots.getNumbersList(), slots.getCount())
                + (slots.getAtOnce() > 0 ? " (" + slots.getAtOnce() + " at a time)" : "");
    }

    public static String format(ReplacedSlots slots) {
        return format(slots.getNumbersList(), slots.getCount());
    }

    private static String format(List<Integer> numbers, int count) {
        int unnamed = count - numbers.size();
        return (count == 1 ? "slot " : "slots ")
                + numbers.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (unnamed > 0 ? " and " + unnamed + " more" : "");
    }
}
