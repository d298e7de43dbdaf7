package dev.mure.compose.yaml;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    private final Map<Warning, String> unsetVariables = new LinkedHashMap<>();

    public void add(SourceLocation location, String text) {
        warnings.add(new Warning(location, text));
    }

    /** Adds a warning about a variable that counts as empty, which may also be the cause of an error. */
    public void addUnset(SourceLocation location, String variable, String text) {
        add(location, text);
        unsetVariables.put(new Warning(location, text), variable);
    }

    /**
     * Returns the lines of an error, with the unset variables of each line. Other unset variables come first, because a
     * value may reach an error from elsewhere.
     */
    public List<String> explain(ComposeException error) {
        Map<Warning, String> others = new LinkedHashMap<>(unsetVariables);
        List<ComposeException.Entry> entries = new ArrayList<>();
        for (ComposeException.Entry entry : error.entries()) {
            StringBuilder text = new StringBuilder(entry.text());
            unsetVariables.forEach((warning, variable) -> {
                if (warning.location().fileAndLine().equals(entry.location().fileAndLine())) {
                    text.append("; the variable ").append(variable).append(" is not set");
                    others.remove(warning);
                }
            });
            entries.add(new ComposeException.Entry(entry.location(), text.toString()));
        }
        List<String> lines = new ArrayList<>(others.keySet().stream().map(WarningCollector::format).toList());
        lines.addAll(new ComposeException(entries, false).lines());
        return lines;
    }

    private static String format(Warning warning) {
        return InputQuoting.sanitize(warning.location().format(warning.text()));
    }

    public void addNoEffect(YamlValue value, String reason) {
        add(value.location(), "has no effect: " + reason);
    }

    public List<String> lines() {
        return warnings.stream().map(WarningCollector::format).toList();
    }
}
