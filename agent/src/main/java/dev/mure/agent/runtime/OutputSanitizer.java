package dev.mure.agent.runtime;

import java.util.List;
import java.util.regex.Pattern;

/** Makes process output safe to replicate and display: truncates it and strips terminal control sequences. */
public final class OutputSanitizer {

    /** Number of output lines that are stored with a task's failure. */
    public static final int MAX_LINES = 10;
    /** Maximum line length in UTF-16 code units, including the ellipsis that ends a truncated line. */
    public static final int MAX_LINE_CHARS = 400;
    /** Maximum length of a health check's output, which becomes part of a one-line error. */
    private static final int MAX_CHECK_CHARS = 200;

    /**
     * Colours and cursor movements (ECMA-48 control sequences). Removing only the escape character would leave their
     * parameters behind.
     */
    private static final Pattern TERMINAL_SEQUENCE = Pattern.compile("\u001B\\[[0-?]*[ -/]*[@-~]");
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\u0080-\\u009F\\u2028\\u2029]");
    private static final Pattern WHITESPACE = Pattern.compile("\\s+");

    private OutputSanitizer() {}

    /** Returns the last non-blank lines, oldest first, each sanitized and truncated. */
    public static List<String> lastLines(List<String> output) {
        List<String> lines =
                output.stream().map(OutputSanitizer::stripControls).filter(line -> !line.isBlank()).toList();
        return lines.subList(Math.max(0, lines.size() - MAX_LINES), lines.size()).stream()
                .map(line -> truncate(line, MAX_LINE_CHARS))
                .toList();
    }

    /** Collapses a health check's output into one short line. */
    public static String oneLine(String output) {
        return truncate(
                WHITESPACE.matcher(stripControls(WHITESPACE.matcher(output).replaceAll(" "))).replaceAll(" ").strip(),
                MAX_CHECK_CHARS);
    }

    /** Truncates the string with an ellipsis if it is too long. Never splits a surrogate pair. */
    public static String truncate(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return text;
        }
        int end = maxChars - 1;
        return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end) + "…";
    }

    private static String stripControls(String line) {
        String plain = TERMINAL_SEQUENCE.matcher(line.replace('\t', ' ')).replaceAll("");
        return CONTROL.matcher(plain).replaceAll("").stripTrailing();
    }
}
