package dev.mure.compose.yaml;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The location of a value in a compose file.
 *
 * @param line the 1-based line number; 0 for the file as a whole
 * @param parent the location of the mapping that contains the value under {@code key}
 */
public record SourceLocation(String file, int line, @Nullable SourceLocation parent, String key) {
    /** The location of values that were not read from a file. */
    public static final SourceLocation NONE = new SourceLocation("", 0);

    public SourceLocation(String file, int line) {
        this(file, line, null, "");
    }

    SourceLocation child(String name, int childLine) {
        return new SourceLocation(file, childLine, this, name);
    }

    SourceLocation atLine(int newLine) {
        return new SourceLocation(file, newLine, parent, key);
    }

    public String fileAndLine() {
        return line == 0 ? file : file + ':' + line;
    }

    /** Prefixes a message with this location: {@code compose.yml:7: services.web.ports: TEXT}. */
    public String format(String text) {
        return (file.isEmpty() ? "" : fileAndLine() + ": ") + (parent == null ? "" : path() + ": ") + text;
    }

    public ComposeException error(String text) {
        return new ComposeException(List.of(new ComposeException.Entry(this, text)), false);
    }

    private String path() {
        return (parent == null || parent.parent == null ? "" : parent.path() + '.') + InputQuoting.truncate(key);
    }
}
