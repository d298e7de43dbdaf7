package dev.mure.docker;

import java.util.ArrayList;
import java.util.List;

/** A file of variables as {@code docker run --env-file} reads it: values count as they are written, with quotes and all. */
public final class EnvFile {
    /** What an entry is, for error messages. */
    public static final String EXPECTED = "KEY=VALUE or KEY";

    /** A {@code KEY=VALUE} or {@code KEY}, and the number of its line. */
    public record Entry(int line, String text) {}

    /** The message says what is expected, and has nothing of the line, which may be a secret. */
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

    /** Blank lines and those that begin with # are left out. */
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
            if (goesOnInNextLine(lines, i)) {
                throw new InvalidLineException(i + 1, "the whole value in one line, without quotes around it");
            }
            if (!isEntry(entry)) {
                throw new InvalidLineException(i + 1, EXPECTED);
            }
            entries.add(new Entry(i + 1, entry));
        }
        return entries;
    }

    /** Whether it begins with a key, which has no blanks. */
    public static boolean isEntry(String entry) {
        int equals = entry.indexOf('=');
        String key = equals < 0 ? entry : entry.substring(0, equals);
        return !key.isEmpty() && key.indexOf(' ') < 0 && key.indexOf('\t') < 0;
    }

    /** Whether a value begins with a quote that a later line ends with. One that none ends is part of the value, like {@code 'tis}. */
    private static boolean goesOnInNextLine(List<String> lines, int index) {
        String first = lines.get(index);
        int value = first.indexOf('=') + 1;
        char quote = value > 0 && value < first.length() ? first.charAt(value) : 0;
        if ((quote != '"' && quote != '\'') || isEven(first, quote)) {
            return false;
        }
        for (String line : lines.subList(index + 1, lines.size())) {
            if (!isEven(line, quote)) {
                return line.stripTrailing().endsWith(String.valueOf(quote));
            }
        }
        return false;
    }

    private static boolean isEven(String line, char quote) {
        boolean even = true;
        for (int i = 0; i < line.length(); i++) {
            even ^= line.charAt(i) == quote;
        }
        return even;
    }
}
