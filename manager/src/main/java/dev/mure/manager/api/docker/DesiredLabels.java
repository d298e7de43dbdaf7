package dev.mure.manager.api.docker;

import dev.mure.v1.Label;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts the complete label set that Docker clients send into the additions and removals that the Control API takes.
 */
record DesiredLabels(List<Label> all) {

    /** Returns the keys of the labels to remove. */
    List<String> removed(List<Label> current) {
        Set<String> desiredKeys = all.stream().map(Label::getKey).collect(Collectors.toSet());
        return current.stream().map(Label::getKey).filter(key -> !desiredKeys.contains(key)).toList();
    }

    /** Returns the labels that are new or have a different value. */
    List<Label> added(List<Label> current) {
        return all.stream().filter(label -> !current.contains(label)).toList();
    }
}
