package dev.mure.manager.api.docker;

import dev.mure.v1.Label;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** All labels that an object is to have, as clients of Docker's say it. The Control API takes what changes. */
record DesiredLabels(List<Label> all) {

    /** The keys of those that are to go. */
    List<String> removed(List<Label> present) {
        Set<String> kept = all.stream().map(Label::getKey).collect(Collectors.toSet());
        return present.stream().map(Label::getKey).filter(key -> !kept.contains(key)).toList();
    }

    /** Those that are new or have another value. */
    List<Label> added(List<Label> present) {
        return all.stream().filter(label -> !present.contains(label)).toList();
    }
}
