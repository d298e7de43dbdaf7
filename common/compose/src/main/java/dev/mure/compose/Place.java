package dev.mure.compose;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where something is written.
 *
 * @param line from 1; 0 for the file as a whole
 * @param parent of the mapping that has it under {@code key}
 */
record Place(String file, int line, @Nullable Place parent, String key) {
    /** Of what was not read from a file. */
    static final Place NONE = new Place("", 0);

    Place(String file, int line) {
        this(file, line, null, "");
    }

    Place below(String name, int itsLine) {
        return new Place(file, itsLine, this, name);
    }

    Place at(int otherLine) {
        return new Place(file, otherLine, parent, key);
    }

    String fileAndLine() {
        return line == 0 ? file : file + ':' + line;
    }

    /** {@code compose.yml:7: services.web.ports: TEXT} */
    String says(String text) {
        return (file.isEmpty() ? "" : fileAndLine() + ": ") + (parent == null ? "" : path() + ": ") + text;
    }

    ComposeException fault(String text) {
        return new ComposeException(List.of(new ComposeException.Entry(this, text)), false);
    }

    private String path() {
        return (parent == null || parent.parent == null ? "" : parent.path() + '.') + Wording.shortened(key);
    }
}
