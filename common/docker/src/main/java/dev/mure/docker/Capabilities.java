package dev.mure.docker;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** The names of what a container's root may do. */
public final class Capabilities {
    /** No capability: it stands for forgetting those named before. */
    public static final String RESET = "RESET";

    private static final String ALL = "ALL";
    private static final String PREFIX = "CAP_";

    private Capabilities() {}

    /** As specs have them, sorted: {@code net_admin} is {@code CAP_NET_ADMIN}. */
    public static Set<String> named(List<String> given) {
        Set<String> names = new TreeSet<>();
        for (String text : given) {
            String name = text.strip().toUpperCase(Locale.ROOT);
            names.add(name.equals(ALL) || name.equals(RESET) || name.startsWith(PREFIX) ? name : PREFIX + name);
        }
        return names;
    }

    /** Beside all, no other needs naming. */
    public static List<String> shortest(Set<String> names) {
        return names.contains(ALL) ? List.of(ALL) : List.copyOf(names);
    }
}
