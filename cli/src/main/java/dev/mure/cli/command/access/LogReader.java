package dev.mure.cli.command.access;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ResumedStream;
import dev.mure.cli.process.TimeSource;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.ReadLog;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads logs through any available manager. If the manager is lost, resumes at the next one without gaps or duplicate
 * lines.
 */
final class LogReader {
    private final ControlClient client;
    private final TimeSource time;
    private final ReadLogsRequest request;
    private final Map<String, LogPosition> received = new LinkedHashMap<>();

    LogReader(ControlClient client, TimeSource time, ReadLogsRequest request) {
        this.client = client;
        this.time = time;
        this.request = request;
    }

    /** Delivers every response to the consumer until the stream ends. */
    void read(Consumer<ReadLogsResponse> consumer) {
        new ResumedStream(client, time).read(tries -> client.streams().readLogs(nextRequest(), tries), response -> {
            consumer.accept(response);
            recordPosition(response);
        });
    }

    private ReadLogsRequest nextRequest() {
        ReadLogsRequest.Builder resumed = request.toBuilder();
        received.forEach((task, position) -> resumed
                .addReceived(ReadLog.newBuilder().setTaskId(task).setPosition(position)));
        return resumed.build();
    }

    private void recordPosition(ReadLogsResponse response) {
        LogLines lines = response.getLog().getLog();
        if (lines.hasCaughtUp()) {
            received.put(response.getLog().getTaskId(), lines.getCaughtUp());
        } else if (lines.getLinesCount() > 0) {
            LogLine last = lines.getLines(lines.getLinesCount() - 1);
            received.put(response.getLog().getTaskId(),
                    LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build());
        }
    }
}
