package dev.mure.agent.logs;

import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.v1.LogLine;
import java.util.Optional;

/** Measures a log as it is read, to tell whether its start may have been rotated away. */
final class LogExtent {

    /** About what an engine's JSON adds to a line. */
    private static final int LINE_OVERHEAD_BYTES = 75;

    private Optional<Timestamp> firstLineAt = Optional.empty();
    private long bytes;

    void add(LogLine line) {
        if (firstLineAt.isEmpty()) {
            firstLineAt = Optional.of(line.getAt());
        }
        bytes += line.getText().size() + LINE_OVERHEAD_BYTES;
    }

    boolean isEmpty() {
        return firstLineAt.isEmpty();
    }

    /** Returns the time of the first line, if the log is as long as one whose oldest file was deleted. */
    Optional<Timestamp> rotatedAt() {
        return firstLineAt.filter(_ -> bytes >= LogRetention.MAX_FILE_BYTES * (LogRetention.MAX_FILES - 1));
    }
}
