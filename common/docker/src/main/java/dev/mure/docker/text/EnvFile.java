package dev.mure.docker.text;

import java.util.ArrayList;
import java.util.List;

/** Parses an env file like {@code docker run --env-file}: values are taken verbatim, including any quotes. */
public final class EnvFile {
    /** Description of a valid entry, for error messages. */
    public static final String EXPECTED = "KEY=VALUE or KEY";

    /** A {@code KEY=VALUE} or {@code KEY} entry and its line number. */
    public record Entry(int line, String text) {}

    /**
     * Thrown for an invalid line. The message describes the expected format and does not quote the line, which may
     * contain a secret.
     */
    public static final class InvalidLineException extends Exception {
        private static final long serialVersionUID = 1;

        private final int line;

        private InvalidLineException(int line, String expected) {
            super(expected);
            this.line = line;
        }

        public int line() {
            return line;
        }
    }

    private EnvFile() {}

    /** Parses the entries, skipping blank lines and lines that start with #. */
    public static List<Entry> parse(String text) throws InvalidLineException {
        List<String> lines = text.lines().toList();
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String entry = lines.get(i).stripLeading();
            if (entry.isEmpty() || entry.charAt(0) == '#') {
                continue;
            }
            if (entry.startsWith("export ")) {
                throw new InvalidLineException(i + 1, "KEY=VALUE without the word export");
            }
            if (startsMultilineValue(lines, i)) {
                throw new InvalidLineException(i + 1, "the whole value in one line, without quotes around it");
            }
            if (!isEntry(entry)) {
                throw new InvalidLineException(i + 1, EXPECTED);
            }
            entries.add(new Entry(i + 1, entry));
        }
        return entries;
    }

    /** True if the string starts with a non-empty key that has no spaces or tabs. */
    public static boolean isEntry(String entry) {
        int equals = entry.indexOf('=');
        String key = equals < 0 ? entry : entry.substring(0, equals);
        return !key.isEmpty() && key.indexOf(' ') < 0 && key.indexOf('\t') < 0;
    }

    /**
     * True if the value opens a quote that is closed at the end of a later line. A quote that is never closed is part
     * of the value, as in {@code 'tis}.
     */
    private static boolean startsMultilineValue(List<String> lines, int index) {
        String first = lines.get(index);
        int valueStart = first.indexOf('=') + 1;
        char quote = valueStart > 0 && valueStart < first.length() ? first.charAt(valueStart) : 0;
        if ((quote != '"' && quote != '\'') || hasBalancedQuotes(first, quote)) {
            return false;
        }
        for (String line : lines.subList(index + 1, lines.size())) {
            if (!hasBalancedQuotes(line, quote)) {
                return line.stripTrailing().endsWith(String.valueOf(quote));
            }
        }
        return false;
    }

    private static boolean hasBalancedQuotes(String line, char quote) {
        boolean even = true;
        for (int i = 0; i < line.length(); i++) {
            even ^= line.charAt(i) == quote;
        }
        return even;
    }
}
