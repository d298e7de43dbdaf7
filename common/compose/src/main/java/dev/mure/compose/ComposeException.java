package dev.mure.compose;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Compose files can't be used. The message has one line for each error: the file and line, what is wrong there, and what to do. */
public final class ComposeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** One error. */
    record Entry(SourceLocation place, String text) {}

    private final transient List<Entry> entries;
    private final boolean fatal;

    /** @param fatal reading must not go on, because a limit is reached */
    ComposeException(Collection<Entry> entries, boolean fatal) {
        super(null, null, false, false);
        this.entries = List.copyOf(entries);
        this.fatal = fatal;
    }

    /** Returns the errors in the order of files and lines. */
    public List<String> lines() {
        return entries.stream()
                .sorted(Comparator.comparing((Entry entry) -> entry.place().file())
                        .thenComparingInt(entry -> entry.place().line()))
                .map(entry -> InputQuoting.oneLine(entry.place().says(entry.text()))).distinct().toList();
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
