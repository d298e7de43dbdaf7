package dev.mure.cli.command;

import dev.mure.cli.process.CliUsageException;
import dev.mure.v1.Label;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The values of {@code --filter KEY=VALUE}. */
public final class FilterFlag {
    private final List<String> filters;

    /**
     * @param flags the flags of the invocation
     * @param keys the keys that the command supports; any other key is rejected
     */
    public FilterFlag(Flags flags, String... keys) {
        this.filters = flags.values("--filter");
        for (String filter : filters) {
            int equals = filter.indexOf('=');
            if (equals <= 0) {
                throw Flags.invalid("--filter", filter, "KEY=VALUE");
            }
            if (!List.of(keys).contains(filter.substring(0, equals))) {
                throw new CliUsageException("unknown filter \"" + filter.substring(0, equals) + "\" (valid filters: "
                        + String.join(", ", keys) + ")");
            }
        }
    }

    /** Returns the values given for a key. */
    public List<String> valuesOf(String key) {
        List<String> values = new ArrayList<>();
        for (String filter : filters) {
            if (filter.startsWith(key) && filter.charAt(key.length()) == '=') {
                values.add(filter.substring(key.length() + 1));
            }
        }
        return values;
    }

    /** Rejects the values of a key other than {@code true} and {@code false}. */
    public void requireBoolean(String key) {
        for (String value : valuesOf(key)) {
            if (!value.equals("true") && !value.equals("false")) {
                throw Flags.invalid("--filter " + key, value, "true or false");
            }
        }
    }

    /** True if the key has no value, or one that matches. */
    public boolean allows(String key, Predicate<String> matches) {
        List<String> values = valuesOf(key);
        return values.isEmpty() || values.stream().anyMatch(matches);
    }

    /** True if the labels match every {@code label=KEY} and {@code label=KEY=VALUE}. */
    public boolean allowsLabels(List<Label> labels) {
        return valuesOf("label").stream().allMatch(filter -> labels.stream()
                .anyMatch(label -> filter.equals(label.getKey())
                        || filter.equals(label.getKey() + '=' + label.getValue())));
    }
}
