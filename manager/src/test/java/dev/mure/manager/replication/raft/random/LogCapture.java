package dev.mure.manager.replication.raft.random;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import dev.mure.manager.Loggers;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Redirects the logs of Ratis and of Mure's Raft code to the traces, because only they say why a member has closed.
 * Loggers are global, so the test must be isolated. The appender takes no lock: Ratis logs while it holds its own.
 */
final class LogCapture extends UnsynchronizedAppenderBase<ILoggingEvent> implements AutoCloseable {

    private static final List<String> LOGGERS =
            List.of("org.apache.ratis.server", "org.apache.ratis.grpc", "dev.mure.manager.replication.raft");
    private static final int STACK_FRAMES = 6;

    private final Map<Logger, @Nullable Level> originalLevels = new HashMap<>();
    /** By the prefix of the members' ids. */
    private final Map<String, RoundTrace> traces = new ConcurrentHashMap<>();

    static LogCapture install(Level level) {
        LogCapture capture = new LogCapture();
        capture.start();
        for (String name : LOGGERS) {
            Logger logger = Loggers.named(name);
            capture.originalLevels.put(logger, logger.getLevel());
            logger.setAdditive(false);
            logger.addAppender(capture);
            logger.setLevel(level);
        }
        return capture;
    }

    void add(String idPrefix, RoundTrace trace) {
        traces.put(idPrefix, trace);
    }

    void remove(String idPrefix) {
        traces.remove(idPrefix);
    }

    /** Adds the line to the trace of the member that it names, or else to all traces. */
    @Override
    protected void append(ILoggingEvent event) {
        String line = format(event);
        for (Map.Entry<String, RoundTrace> trace : traces.entrySet()) {
            if (line.contains(trace.getKey())) {
                trace.getValue().add(line);
                return;
            }
        }
        for (RoundTrace trace : traces.values()) {
            trace.add("(any round) " + line);
        }
    }

    private static String format(ILoggingEvent event) {
        StringBuilder line = new StringBuilder(
                event.getLevel() + " [" + event.getThreadName() + "] " + event.getFormattedMessage());
        for (IThrowableProxy cause = event.getThrowableProxy(); cause != null; cause = cause.getCause()) {
            line.append(" | ").append(cause.getClassName()).append(": ").append(cause.getMessage()).append(' ')
                    .append(Arrays.stream(cause.getStackTraceElementProxyArray()).limit(STACK_FRAMES).toList());
        }
        return line.toString();
    }

    @Override
    public void close() {
        originalLevels.forEach((logger, level) -> {
            logger.setLevel(level);
            logger.detachAppender(this);
            logger.setAdditive(true);
        });
    }
}
