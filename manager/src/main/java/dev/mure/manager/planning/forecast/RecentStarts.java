package dev.mure.manager.planning.forecast;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Measures how long a service's tasks recently took to start, as an estimate for the next starts. For display only. */
public final class RecentStarts {

    private static final int MAX_SAMPLES = 10;

    private RecentStarts() {}

    /**
     * Returns the median start time of the newest running tasks, in milliseconds; empty if there are no samples. A
     * start is measured from the task's creation, or from the termination of the predecessor that it waited for.
     * Restarts are excluded, because they are delayed on purpose.
     */
    public static OptionalLong medianMillis(ClusterState state, String serviceId) {
        List<Long> starts = state.tasksOfService(serviceId)
                .stream()
                .filter(task -> TaskStates.isRunning(task) && !task.hasRestart())
                .sorted(Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion()).reversed())
                .limit(MAX_SAMPLES)
                .map(task -> startMillis(state, task))
                .sorted()
                .toList();
        return starts.isEmpty() ? OptionalLong.empty() : OptionalLong.of(starts.get(starts.size() / 2));
    }

    private static long startMillis(ClusterState state, Task task) {
        Timestamp createdAt = task.getMeta().getCreatedAt();
        Timestamp startedAt = Optional.of(task.getPredecessorId())
                .flatMap(state::task)
                .filter(TaskStates::isTerminal)
                .map(predecessor -> predecessor.getStatus().getAt())
                .filter(endedAt -> Timestamps.compare(endedAt, createdAt) > 0)
                .orElse(createdAt);
        return Math.max(0, Timestamps.toMillis(task.getStatus().getAt()) - Timestamps.toMillis(startedAt));
    }
}
