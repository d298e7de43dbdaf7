package dev.mure.agent.logs;

import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.features.LogWindow;
import dev.mure.node.Deadline;
import dev.mure.v1.LogContext;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Passes on only the lines around one line, so that the rest of the log does not leave the node. */
public final class ContextFilter implements LogSink {

    /** The reader of a saved log learns only from a write that the manager has all that it needs. */
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(200);

    private final LogWindow window;
    private final LogSink sink;
    private Deadline progress = Deadline.after(PROGRESS_INTERVAL);

    private ContextFilter(LogContext context, LogSink sink) {
        this.window = new LogWindow(context, Optional.empty());
        this.sink = sink;
    }

    /** Returns the sink for a read, which filters only if the read asks for a context. */
    public static LogSink of(LogPart part, LogSink sink) {
        return part.hasContext() ? new ContextFilter(part.getContext(), sink) : sink;
    }

    @Override
    public void accept(LogLines lines) throws IOException, InterruptedException {
        for (LogLines batch : window.next(lines)) {
            sink.accept(batch);
        }
        if (progress.isExpired()) {
            sink.accept(LogLines.getDefaultInstance());
            progress = Deadline.after(PROGRESS_INTERVAL);
        }
    }
}
