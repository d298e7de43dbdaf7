package dev.mure.compose;

import dev.mure.docker.NameSuggestion;
import java.util.Collection;
import java.util.Locale;
import java.util.regex.Pattern;

/** Formats user input for use in messages. */
final class InputQuoting {
    private static final int SHOWN = 80;
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ ]]");

    private InputQuoting() {}

    /** Replaces invisible characters and terminal control characters with their code points. */
    static String oneLine(String text) {
        return INVISIBLE.matcher(text).replaceAll(found -> "<U+%04X>".formatted(found.group().codePointAt(0)));
    }

    static String shortened(String text) {
        return text.length() > SHOWN ? text.substring(0, SHOWN) + "..." : text;
    }

    static String quoted(String text) {
        return '"' + shortened(text) + '"';
    }

    /** Returns a spelling suggestion if a similar name exists, otherwise the fallback advice. */
    static String advice(String typed, Collection<String> names, String otherwise) {
        String nearest = NameSuggestion.of(shortened(typed).toLowerCase(Locale.ROOT), names);
        return nearest == null ? otherwise : "did you mean " + nearest + '?';
    }
}
