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
    private final Set<String> given = new TreeSet<>();

    /**
     * Parses the arguments.
     *
     * @param valueOptions names of the options that take a value
     * @param flags names of the options that take no value
     * @throws IllegalArgumentException with a message for the user, if the arguments are invalid
     */
    public CommandLineOptions(List<String> arguments, List<String> known, List<String> flags) {
        for (Iterator<String> rest = arguments.iterator(); rest.hasNext();) {
            String name = rest.next();
            if (flags.contains(name)) {
                given.add(name);
            } else if (!known.contains(name)) {
                throw new IllegalArgumentException(
                        "unknown option " + name + " (expected: " + known + (flags.isEmpty() ? "" : ", " + flags)
                                + ")");
            } else if (!rest.hasNext()) {
                throw new IllegalArgumentException("missing value for " + name);
            } else {
                values.put(name, rest.next());
            }
        }
    }

    /** True if the flag was given. */
    public boolean has(String flag) {
        return given.contains(flag);
    }

    /** Returns the value of a positive integer option. */
    public int number(String name, int otherwise) {
        String value = values.getOrDefault(name, Integer.toString(otherwise));
        if (!value.matches("[1-9][0-9]{0,5}")) {
            throw new IllegalArgumentException(name + ": " + value + " (expected: a whole number from 1 to 999999)");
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
