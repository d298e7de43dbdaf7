package dev.mure.spec;

import dev.mure.v1.RemovedSlots;
import dev.mure.v1.ReplacedSlots;
import dev.mure.v1.StopCause;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Names the slots that a plan removes or replaces. */
public final class SlotsText {

    private SlotsText() {}

    /** Returns, for example, {@code slots 5, 4 (scale-down, 1 at a time)}. */
    public static String format(RemovedSlots slots) {
        List<String> notes = new ArrayList<>();
        if (slots.getCause() == StopCause.STOP_CAUSE_SCALE_DOWN) {
            notes.add("scale-down");
        } else if (slots.getCause() == StopCause.STOP_CAUSE_PLACEMENT) {
            notes.add("excluded by the placement");
        }
        if (slots.getAtOnce() > 0) {
            notes.add(slots.getAtOnce() + " at a time");
        }
        if (slots.getIncludesPrimary()) {
            notes.add("includes the primary");
        }
        return (slots.getNodeNamesCount() > 0
                ? (slots.getCount() == 1 ? "the task on " : "the tasks on ")
                        + list(slots.getNodeNamesList(), slots.getCount())
                : format(slots.getNumbersList(), slots.getCount()))
                + (notes.isEmpty() ? "" : " (" + String.join(", ", notes) + ')');
    }

    public static String format(ReplacedSlots slots) {
        return format(slots.getNumbersList(), slots.getCount());
    }

    private static String format(List<Integer> numbers, int count) {
        return (count == 1 ? "slot " : "slots ") + list(numbers, count);
    }

    private static String list(List<?> named, int count) {
        int unnamed = count - named.size();
        return named.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (unnamed > 0 ? " and " + unnamed + " more" : "");
    }
}
