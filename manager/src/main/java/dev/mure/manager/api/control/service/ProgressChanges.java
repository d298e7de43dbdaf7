package dev.mure.manager.api.control.service;

import dev.mure.manager.api.control.overview.ServiceSummaries;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.planning.explain.RolloutTimelines;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskView;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds a service's progress for clients that display it: the full snapshot, and the difference from the last one
 * sent.
 */
final class ProgressChanges {

    private ProgressChanges() {}

    static ServiceProgress snapshot(ClusterState state, Service service, long nowMillis) {
        ServiceProgress.Builder progress = new ServiceViews(state).progress(service, nowMillis).toBuilder()
                .setSummary(new ServiceSummaries(state, nowMillis, new Explanations(state, nowMillis, ManagerObservations.HEALTHY))
                        .of(service));
        state.rollout(service.getId()).ifPresent(rollout -> {
            // The slot lists grow with the service, and would be sent twice with each step.
            progress.getServiceBuilder().getRolloutBuilder().clearSlots();
            progress.getRolloutBuilder().getRolloutBuilder().clearSlots();
            progress.setCourse(RolloutTimelines.of(state, service, rollout, nowMillis));
        });
        return progress.build();
    }

    /** Returns the difference; only {@code partial} is set if both are equal. */
    static ServiceProgress between(ServiceProgress previous, ServiceProgress next) {
        ServiceProgress.Builder changes = ServiceProgress.newBuilder().setPartial(true);
        if (!next.getService().equals(previous.getService())) {
            changes.setService(next.getService());
        }
        if (next.hasRollout() && !next.getRollout().equals(previous.getRollout())) {
            changes.setRollout(next.getRollout());
        }
        if (next.hasCourse() && !(previous.hasCourse() && next.getCourse().equals(previous.getCourse()))) {
            changes.setCourse(next.getCourse());
        }
        if (!next.getSummary().equals(previous.getSummary())) {
            changes.setSummary(next.getSummary());
        }
        Map<Integer, TaskView> unmatched = new TreeMap<>();
        previous.getTasksList().forEach(task -> unmatched.put(task.getTask().getSlot(), task));
        for (TaskView task : next.getTasksList()) {
            if (!task.equals(unmatched.remove(task.getTask().getSlot()))) {
                changes.addTasks(task);
            }
        }
        return changes.addAllRemovedSlots(unmatched.keySet()).build();
    }
}
