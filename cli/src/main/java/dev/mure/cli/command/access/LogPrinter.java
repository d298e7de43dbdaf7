package dev.mure.cli.command.access;

import com.google.protobuf.ByteString;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.Label;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogSource;
import java.io.PrintStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.Map;

/** Prints what tasks wrote as Docker does, each line behind the name of its task. */
final class LogPrinter {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSS'Z'").withZone(ZoneOffset.UTC);
    private static final int SHORT_ID = 12;

    private final CliEnvironment environment;
    private final Style style;
    private final Map<String, String> prefixes = new HashMap<>();
    /** On standard output and on standard error: the task whose line has not come to its end. */
    private final Map<Boolean, String> open = new HashMap<>();

    /** What the flags say. */
    record Style(boolean raw, boolean timestamps, boolean details, boolean taskIds, boolean wholeIds, boolean names) {}

    LogPrinter(CliEnvironment environment, Style style) {
        this.environment = environment;
        this.style = style;
    }

    /** Who will write. */
    void know(LogSource source) {
        prefixes.put(source.getTaskId(), style.raw ? "" : prefix(source));
    }

    private String prefix(LogSource source) {
        String id = source.getTaskId();
        return (style.names ? source.getServiceName() : source.getServiceId()) + '.' + source.getSlot()
                + (style.taskIds ? '.' + (style.wholeIds ? id : id.substring(0, Math.min(SHORT_ID, id.length()))) : "")
                + '@' + (style.names ? source.getNodeName() : source.getNodeId())
                + " ".repeat(Math.max(0, digits(source.getSlots()) - digits(source.getSlot()))) + "    | ";
    }

    private static int digits(int number) {
        return Integer.toString(number).length();
    }

    void print(String taskId, LogLine line) {
        PrintStream out = output(line.getErrorOutput());
        if (!taskId.equals(open.get(line.getErrorOutput()))) {
            endLine(line.getErrorOutput());
            endLine();
            StringBuilder start = new StringBuilder();
            if (style.timestamps) {
                start.append(TIME.format(Instant.ofEpochSecond(line.getAt().getSeconds(), line.getAt().getNanos())))
                        .append(' ');
            }
            start.append(prefixes.getOrDefault(taskId, ""));
            if (style.details) {
                start.append(details(line)).append(' ');
            }
            out.append(start);
        }
        ByteString text = line.getText();
        out.write(text.toByteArray(), 0, text.size());
        if (!text.isEmpty() && text.byteAt(text.size() - 1) == '\n') {
            open.remove(line.getErrorOutput());
        } else {
            open.put(line.getErrorOutput(), taskId);
        }
    }

    /** Something else comes next, or nothing. */
    void endLine() {
        if (!style.raw) {
            endLine(false);
            endLine(true);
        }
    }

    private void endLine(boolean error) {
        if (open.remove(error) != null) {
            output(error).append('\n');
        }
    }

    private PrintStream output(boolean error) {
        return error ? environment.err() : environment.out();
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
