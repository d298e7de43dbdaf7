package dev.mure.cli.command;

import dev.mure.cli.process.CliUsageException;
import java.util.ArrayList;
import java.util.List;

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
}
