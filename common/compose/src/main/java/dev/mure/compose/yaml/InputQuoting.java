package dev.mure.compose.yaml;

import dev.mure.docker.text.NameSuggestion;
import java.util.Collection;
import java.util.Locale;
import java.util.regex.Pattern;

/** Formats user input for use in messages. */
public final class InputQuoting {
    private static final int MAX_LENGTH = 80;
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ ]]");

    private InputQuoting() {}

    /** Replaces invisible characters and terminal control characters with their code points. */
    public static String sanitize(String text) {
        return INVISIBLE.matcher(text).replaceAll(match -> "<U+%04X>".formatted(match.group().codePointAt(0)));
    }

    static String truncate(String text) {
        return text.length() > MAX_LENGTH ? text.substring(0, MAX_LENGTH) + "..." : text;
    }

    public static String quote(String text) {
        return '"' + truncate(text) + '"';
    }

    /** Returns a spelling suggestion if a similar name exists, otherwise the fallback advice. */
    public static String suggest(String typed, Collection<String> names, String fallback) {
        String nearest = NameSuggestion.of(truncate(typed).toLowerCase(Locale.ROOT), names);
        return nearest == null ? fallback : "did you mean " + nearest + '?';
    }
}
