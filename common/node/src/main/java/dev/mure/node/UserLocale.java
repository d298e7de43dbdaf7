package dev.mure.node;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** Undoes the locale that the launcher sets for the JVM, which is meant neither for other programs nor for compose files. */
public final class UserLocale {

    private static final String LC_ALL = "LC_ALL";
    /** The user's value; empty if there was none. */
    private static final String SAVED = "MURE_USER_LC_ALL";
    private static final String OF_LAUNCHER = "C.UTF-8";

    private UserLocale() {}

    /** Returns this process's variables as the user has set them. */
    public static Map<String, String> environment() {
        Map<String, String> variables = new HashMap<>(System.getenv());
        restore(variables);
        return Collections.unmodifiableMap(variables);
    }

    /** Starts a process in the user's locale, unless the caller has chosen another. */
    public static Process start(ProcessBuilder command) throws IOException {
        restore(command.environment());
        return command.start();
    }

    static void restore(Map<String, String> variables) {
        String saved = variables.remove(SAVED);
        if (saved != null && variables.remove(LC_ALL, OF_LAUNCHER) && !saved.isEmpty()) {
            variables.put(LC_ALL, saved);
        }
    }
}
