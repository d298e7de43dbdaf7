package dev.mure.it;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Parses {@code --name value} options and {@code --flag} switches from the command line. */
public final class CommandLineOptions {

    private final Map<String, String> values = new TreeMap<>();
    private final Set<String> presentFlags = new TreeSet<>();

    /**
     * Parses the arguments.
     *
     * @param valueOptions names of the options that take a value
     * @param flags names of the options that take no value
     * @throws IllegalArgumentException with a message for the user, if the arguments are invalid
     */
    public CommandLineOptions(List<String> arguments, List<String> valueOptions, List<String> flags) {
        for (Iterator<String> remaining = arguments.iterator(); remaining.hasNext();) {
            String name = remaining.next();
            if (flags.contains(name)) {
                presentFlags.add(name);
            } else if (!valueOptions.contains(name)) {
                throw new IllegalArgumentException(
                        "unknown option " + name + " (expected: " + valueOptions + (flags.isEmpty() ? "" : ", " + flags)
                                + ")");
            } else if (!remaining.hasNext()) {
                throw new IllegalArgumentException("missing value for " + name);
            } else {
                values.put(name, remaining.next());
            }
        }
    }

    /** True if the flag was given. */
    public boolean has(String flag) {
        return presentFlags.contains(flag);
    }

    public boolean hasValue(String name) {
        return values.containsKey(name);
    }

    /** Returns the value of a positive integer option. */
    public int number(String name, int defaultValue) {
        String value = values.get(name);
        if (value == null) {
            return defaultValue;
        }
        if (!value.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(name + ": " + value + " (expected: a whole number from 1 to 999999999)");
        }
        return Integer.parseInt(value);
    }

    /** Returns the value of an option that must be one of the choices; the first choice is the default. */
    public String choice(String name, String... choices) {
        String value = values.getOrDefault(name, choices[0]);
        if (!List.of(choices).contains(value)) {
            throw new IllegalArgumentException(name + ": " + value + " (expected: one of " + List.of(choices) + ")");
        }
        return value;
    }
}
