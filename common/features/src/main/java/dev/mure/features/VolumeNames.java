package dev.mure.features;

import java.util.regex.Pattern;

/** Classifies volume names. An engine restricts the names of its local driver, whereas a plugin has its own rules. */
public final class VolumeNames {

    private static final Pattern PLAIN_NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}");

    private VolumeNames() {}

    /**
     * True if only a plugin can have a volume with this name, such as {@code server/share$}. Of a templated name, only
     * the text around the template counts.
     */
    public static boolean requiresPlugin(String name) {
        return !name.isEmpty() && !PLAIN_NAME.matcher(withoutTemplate(name)).matches();
    }

    /** Replaces everything from the first template action to the last, with the white space that they may trim. */
    private static String withoutTemplate(String name) {
        int start = name.indexOf("{{");
        int end = name.lastIndexOf("}}");
        return start < 0 || end < start
                ? name
                : name.substring(0, start).stripTrailing() + 'x' + name.substring(end + 2).stripLeading();
    }
}
