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
    List<String> removed(List<Label> present) {
        Set<String> kept = all.stream().map(Label::getKey).collect(Collectors.toSet());
        return present.stream().map(Label::getKey).filter(key -> !kept.contains(key)).toList();
    }

    /** Returns the labels that are new or have a different value. */
    List<Label> added(List<Label> present) {
        return all.stream().filter(label -> !present.contains(label)).toList();
    }
}
