package dev.mure.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What is taken, but may not do what its author thinks. A line that several services share is named once. */
final class Warnings {
    private final Map<String, String> lines = new LinkedHashMap<>();

    void add(Place place, String text) {
        lines.computeIfAbsent(place.fileAndLine() + place.key() + text, _ -> Wording.oneLine(place.says(text)));
    }

    void noEffect(Value value, String why) {
        add(value.place(), "has no effect: " + why);
    }

    List<String> lines() {
        return List.copyOf(lines.values());
    }
}
