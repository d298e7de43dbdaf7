package dev.mure.cli.command.access;

import com.google.protobuf.ByteString;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Label;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogSource;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.Map;

/** Prints task logs as Docker does, with each line prefixed by the name of its task. */
final class LogPrinter {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSS'Z'").withZone(ZoneOffset.UTC);
    private static final int SHORT_ID_LENGTH = 12;
    private static final byte[] NO_PREFIX = {};

    private final CliEnvironment environment;
    private final Style style;
    private final Map<String, byte[]> prefixes = new HashMap<>();
    /** The id of the task whose last line is unterminated, for stdout (false) and stderr (true). */
    private final Map<Boolean, String> unterminated = new HashMap<>();

    /** The output options from the flags. */
    record Style(boolean raw, boolean timestamps, boolean details, boolean taskIds, boolean fullIds, boolean names) {}

    LogPrinter(CliEnvironment environment, Style style) {
        this.environment = environment;
        this.style = style;
    }

    /** Registers a task before its lines are printed. */
    void addSource(LogSource source) {
        prefixes.put(source.getTaskId(), style.raw ? NO_PREFIX : prefix(source).getBytes(StandardCharsets.UTF_8));
    }

    private String prefix(LogSource source) {
        String id = source.getTaskId();
        return (style.names ? source.getServiceName() : source.getServiceId()) + '.' + source.getSlot()
                + (style.taskIds
                        ? '.' + (style.fullIds ? id : id.substring(0, Math.min(SHORT_ID_LENGTH, id.length())))
                        : "")
                + '@' + (style.names ? source.getNodeName() : source.getNodeId())
                + " ".repeat(Math.max(0, digits(source.getSlots()) - digits(source.getSlot()))) + "    | ";
    }

    private static int digits(int number) {
        return Integer.toString(number).length();
    }

    /** Writes bytes, because the stream's encoder would cost more than the rest of the command. */
    void print(String taskId, LogLine line) {
        boolean starts = !taskId.equals(unterminated.get(line.getErrorOutput()));
        if (starts) {
            endLine(line.getErrorOutput());
            endLine();
        }
        PrintStream out = output(line.getErrorOutput());
        if (starts) {
            if (style.timestamps) {
                writeField(out, TIMESTAMP_FORMAT.format(ProtoTime.toInstant(line.getAt())));
            }
            out.writeBytes(prefixes.getOrDefault(taskId, NO_PREFIX));
            if (style.details) {
                writeField(out, details(line));
            }
        }
        ByteString text = line.getText();
        out.writeBytes(text.toByteArray());
        if (!text.isEmpty() && text.byteAt(text.size() - 1) == '\n') {
            unterminated.remove(line.getErrorOutput());
        } else {
            unterminated.put(line.getErrorOutput(), taskId);
        }
    }

    private static void writeField(PrintStream out, String text) {
        out.writeBytes((text + ' ').getBytes(StandardCharsets.UTF_8));
    }

    /** Terminates any open line, before other output or at the end. */
    void endLine() {
        if (!style.raw) {
            endLine(false);
            endLine(true);
        }
    }

    private void endLine(boolean isStderr) {
        if (unterminated.remove(isStderr) != null) {
            output(isStderr).append('\n');
        }
    }

    /** Flushes the other stream, so that a terminal or {@code 2>&1} gets the lines in their order. */
    private PrintStream output(boolean isStderr) {
        (isStderr ? environment.out() : environment.err()).flush();
        return isStderr ? environment.err() : environment.out();
    }

    private static String details(LogLine line) {
        StringBuilder text = new StringBuilder();
        for (Label detail : line.getDetailsList()) {
            text.append(text.isEmpty() ? "" : ",").append(detail.getKey()).append('=').append(detail.getValue());
        }
        return text.toString();
    }

    void flush() {
        environment.out().flush();
        environment.err().flush();
    }
}
