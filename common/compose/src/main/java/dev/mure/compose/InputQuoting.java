package dev.mure.compose;

import dev.mure.docker.NameSuggestion;
import java.util.Collection;
import java.util.Locale;
import java.util.regex.Pattern;

/** How what users wrote appears in messages. */
final class InputQuoting {
    private static final int SHOWN = 80;
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ ]]");

    private InputQuoting() {}

    /** What can't be seen, or would steer a terminal, is shown by its number. */
    static String oneLine(String text) {
        return INVISIBLE.matcher(text).replaceAll(found -> "<U+%04X>".formatted(found.group().codePointAt(0)));
    }

    static String shortened(String text) {
        return text.length() > SHOWN ? text.substring(0, SHOWN) + "..." : text;
    }

    static String quoted(String text) {
        return '"' + shortened(text) + '"';
    }

    /** The right spelling if one is near, or else the other advice. */
    static String advice(String typed, Collection<String> names, String otherwise) {
        String nearest = NameSuggestion.of(shortened(typed).toLowerCase(Locale.ROOT), names);
        return nearest == null ? otherwise : "did you mean " + nearest + '?';
    }
}
