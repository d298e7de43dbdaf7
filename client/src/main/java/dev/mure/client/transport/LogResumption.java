package dev.mure.client.transport;

import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLog;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Tracks a log stream, so that it can resume at any manager without a gap or a duplicate. Not thread-safe. */
public final class LogResumption {
    /** Covers a new task's output during a failover, but not the whole log of a task that could not be read so far. */
    private static final int RESUMED_TAIL = 10_000;

    private final ReadLogsRequest request;
    private final Map<String, LogPosition> positions = new LinkedHashMap<>();
    private final Set<String> sources = new HashSet<>();
    private final Set<String> problems = new HashSet<>();
    private boolean failed;

    public LogResumption(ReadLogsRequest request) {
        this.request = request;
        request.getReceivedList().forEach(log -> positions.put(log.getTaskId(), log.getPosition()));
    }

    /** Records a response, and returns false if an earlier stream has already delivered it. */
    public boolean advance(ReadLogsResponse response) {
        failed |= response.getFailed();
        if (response.hasSource()) {
            return sources.add(response.getSource().getTaskId());
        }
        if (response.hasTrouble()) {
            return problems.add(response.getTrouble());
        }
        LogLines lines = response.getLog().getLog();
        if (lines.hasCaughtUp()) {
            positions.put(response.getLog().getTaskId(), lines.getCaughtUp());
        } else if (lines.getLinesCount() > 0) {
            LogLine last = lines.getLines(lines.getLinesCount() - 1);
            positions.put(response.getLog().getTaskId(),
                    LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build());
        }
        return true;
    }

    /** True if a connected node has refused to read a log, or if no task's log could be read. */
    public boolean hasFailed() {
        return failed;
    }

    /** Returns the request for the rest of the log. */
    public ReadLogsRequest request() {
        if (sources.isEmpty() || positions.isEmpty()) {
            return request;
        }
        ReadLogsRequest.Builder resumed = request.toBuilder().clearReceived();
        positions.forEach(
                (task, position) -> resumed.addReceived(ReadLog.newBuilder().setTaskId(task).setPosition(position)));
        // The tail applies to tasks without a position. It would cut off the start of one that began meanwhile.
        LogRange range = request.getRange();
        if (range.getFollow() && range.hasTail()) {
            if (positions.keySet().containsAll(sources)) {
                resumed.getRangeBuilder().clearTail();
            } else if (Integer.compareUnsigned(range.getTail(), RESUMED_TAIL) < 0) {
                resumed.getRangeBuilder().setTail(RESUMED_TAIL);
            }
        }
        return resumed.build();
    }
}
