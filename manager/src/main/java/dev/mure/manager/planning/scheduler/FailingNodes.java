package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.RestartDelay;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The nodes on which tasks of a revision fail again and again, as where a file is missing or a disk is full: five times in five
 * minutes, as in Docker. Others are better for the next task. It is read off the history of the slots; where that is too short, the row
 * of restarts says how often a slot failed whose tasks all ended there.
 */
public final class FailingNodes {

    private static final int FAILURES = 5;
    private static final long WITHIN_MILLIS = 5 * 60_000;

    private FailingNodes() {}

    /** Their ids. */
    public static Set<String> of(ClusterState state, String serviceId, long revision, long nowMillis) {
        Map<Integer, List<Task>> failedBySlot = new HashMap<>();
        long login = RestartDelay.loginVersion(state, serviceId, revision);
        for (Task task : state.tasksOfService(serviceId)) {
            // What a registry refused to an earlier login says nothing of the node.
            boolean outdated = task.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE
                    && task.getStatus().getVersion() < login;
            if (task.getRevision() == revision && failed(task) && !outdated
                    && nowMillis - task.getStatus().getClockMillis() < WITHIN_MILLIS) {
                failedBySlot.computeIfAbsent(task.getSlot(), none -> new ArrayList<>()).add(task);
            }
        }
        Map<String, Integer> failures = new HashMap<>();
        for (List<Task> slot : failedBySlot.values()) {
            Set<String> nodes = new HashSet<>();
            slot.forEach(task -> nodes.add(task.getNodeId()));
            slot.forEach(task -> failures.merge(task.getNodeId(), 1, Integer::sum));
            int before = slot.getLast().getRestart().getInARow() + 1 - slot.size();
            if (nodes.size() == 1 && before > 0) {
                failures.merge(slot.getLast().getNodeId(), before, Integer::sum);
            }
        }
        Set<String> failing = new HashSet<>();
        failures.forEach((node, count) -> {
            if (count >= FAILURES) {
                failing.add(node);
            }
        });
        return failing;
    }

    /** By itself, before or after it ran. */
    public static boolean failed(Task task) {
        return switch (task.getStatus().getState()) {
            case TASK_STATE_FAILED, TASK_STATE_REJECTED -> true;
            default -> false;
        };
    }
}
