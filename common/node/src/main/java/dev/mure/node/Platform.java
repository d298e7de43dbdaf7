package dev.mure.node;

import java.util.Locale;

/** Reports this host's operating system and architecture, using the names that {@code uname} uses. */
public final class Platform {

    private Platform() {}

    public static String os() {
        return System.getProperty("os.name").toLowerCase(Locale.ROOT);
    }

    public static String architecture() {
        String name = System.getProperty("os.arch");
        return name.equals("amd64") ? "x86_64" : name;
    }
}
