package dev.mure.compose.yaml;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Thrown when compose files are invalid. The message has one line per error, with the file and line, the problem, and
 * the suggested fix.
 */
public final class ComposeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** A single error. */
    record Entry(SourceLocation location, String text) {}

    private final transient List<Entry> entries;
    private final boolean fatal;

    /**
     * @param fatal true if reading must stop, because a limit was reached
     */
    ComposeException(Collection<Entry> entries, boolean fatal) {
        super(null, null, false, false);
        this.entries = List.copyOf(entries);
        this.fatal = fatal;
    }

    /** Returns the errors, sorted by file and line. */
    public List<String> lines() {
        return entries.stream()
                .sorted(Comparator.comparing((Entry entry) -> entry.location().file())
                        .thenComparingInt(entry -> entry.location().line()))
                .map(entry -> InputQuoting.sanitize(entry.location().format(entry.text()))).distinct().toList();
    }

    @Override
    public String getMessage() {
        return String.join("\n", lines());
    }

    List<Entry> entries() {
        return entries;
    }

    boolean isFatal() {
        return fatal;
    }

    ComposeException asFatal() {
        return new ComposeException(entries, true);
    }
}
