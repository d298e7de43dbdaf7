package dev.mure.compose;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Collects warnings about input that is accepted but may not behave as its author expects. A line shared by several
 * services is reported once.
 */
final class WarningCollector {
    private record Warning(SourceLocation place, String text) {}

    private final Set<Warning> warnings =
            new TreeSet<>(Comparator.comparing((Warning warning) -> warning.place().file())
                    .thenComparingInt(warning -> warning.place().line()).thenComparing(warning -> warning.place().key())
                    .thenComparing(Warning::text));

    void add(SourceLocation place, String text) {
        warnings.add(new Warning(place, text));
    }

    void noEffect(YamlValue value, String why) {
        add(value.place(), "has no effect: " + why);
    }

    List<String> lines() {
        return warnings.stream().map(warning -> InputQuoting.oneLine(warning.place().says(warning.text()))).toList();
    }
}
