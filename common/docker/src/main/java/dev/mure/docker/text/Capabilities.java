package dev.mure.docker.text;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Normalizes the names of Linux capabilities. */
public final class Capabilities {
    /** A pseudo-capability that clears the capabilities set earlier. */
    public static final String RESET = "RESET";

    private static final String ALL = "ALL";
    private static final String PREFIX = "CAP_";

    private Capabilities() {}

    /** Returns the names in the form that specs use, sorted: {@code net_admin} becomes {@code CAP_NET_ADMIN}. */
    public static Set<String> normalize(List<String> rawNames) {
        Set<String> names = new TreeSet<>();
        for (String text : rawNames) {
            String name = text.strip().toUpperCase(Locale.ROOT);
            names.add(name.equals(ALL) || name.equals(RESET) || name.startsWith(PREFIX) ? name : PREFIX + name);
        }
        return names;
    }

    /** Returns only {@code ALL} if it is among the names, otherwise the names unchanged. */
    public static List<String> collapseAll(Set<String> names) {
        return names.contains(ALL) ? List.of(ALL) : List.copyOf(names);
    }
}
