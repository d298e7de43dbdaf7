package dev.mure.compose.yaml;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Collects warnings about input that is accepted but may not behave as its author expects. A line shared by several
 * services is reported once.
 */
public final class WarningCollector {
    private record Warning(SourceLocation location, String text) {}

    private final Set<Warning> warnings =
            new TreeSet<>(Comparator.comparing((Warning warning) -> warning.location().file())
                    .thenComparingInt(warning -> warning.location().line())
                    .thenComparing(warning -> warning.location().key())
                    .thenComparing(Warning::text));

    public void add(SourceLocation location, String text) {
        warnings.add(new Warning(location, text));
    }

    public void addNoEffect(YamlValue value, String reason) {
        add(value.location(), "has no effect: " + reason);
    }

    public List<String> lines() {
        return warnings.stream().map(warning -> InputQuoting.sanitize(warning.location().format(warning.text())))
                .toList();
    }
}
