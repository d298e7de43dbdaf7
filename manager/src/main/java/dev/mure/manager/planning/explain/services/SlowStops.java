package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Describes the tasks that take long to stop, while a new task or a drain waits for them. */
public final class SlowStops {

    private final ClusterState state;
    private final long nowMillis;
    private final StopWaits waits;

    public SlowStops(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.waits = new StopWaits(state);
    }

    /** Returns, for example, {@code web.1.ID on n1 is killed in 25s at the latest}. */
    private String describe(TaskStop stop) {
        return TaskName.of(state, stop.task()) + " on " + Advice.nodeName(state, stop.task()) + " is killed in "
                + GoDuration.formatRemaining(stop.killAtMillis() - nowMillis) + " at the latest";
    }

    /** Returns the note on the service's own tasks. */
    public Optional<Cause> of(Service service) {
        List<Task> tasks = state.tasksOfSlots(service.getId(), state.slotIndex(service.getId()).unsteady());
        Set<String> awaited = new HashSet<>();
        for (Task task : tasks) {
            waits.awaitedBy(task).ifPresent(stop -> awaited.add(stop.task().getId()));
        }
        List<TaskStop> stops = tasks.stream().filter(task -> awaited.contains(task.getId()) || isOnDrainedNode(task))
                .flatMap(task -> TaskStop.of(state, task).stream()).filter(stop -> stop.isSlow(nowMillis))
                .sorted(Comparator.comparingLong(TaskStop::sinceMillis)).toList();
        if (stops.isEmpty()) {
            return Optional.empty();
        }
        String summary = stops.size() == 1
                ? "an old task is still finishing its work"
                : stops.size() + " old tasks are still finishing their work";
        return Optional.of(new Cause(ProblemKind.SLOW_STOP, Urgency.URGENCY_NOTE, summary, () -> advise(service, stops))
                .addDetails(() -> stops.stream().map(this::describe).toList())
                .setDetailKeys(stops.stream().map(stop -> stop.task().getId()).toList())
                .setSince(StateTime.wallTime(state, stops.getFirst().sinceMillis())));
    }

    private boolean isOnDrainedNode(Task task) {
        return state.node(task.getNodeId()).filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                .isPresent();
    }

    private Advice advise(Service service, List<TaskStop> stops) {
        boolean updateWouldResume = state.rollout(service.getId()).filter(RolloutStates::isPausedByFailure).isPresent();
        if (service.getRemoved() || updateWouldResume) {
            return new Advice("wait", "");
        }
        String kill = "--stop-grace-period 0s";
        String restore = "--stop-grace-period "
                + GoDuration.formatMillis(TaskStop.graceMillis(state, stops.getFirst().task()));
        if (stops.stream().anyMatch(stop -> DeferredStops.isDelayed(state, stop.task()))) {
            kill += " --shutdown-delay 0s";
            restore += " --shutdown-delay " + GoDuration.formatMillis(ShutdownDelay.millis(service));
        }
        return new Advice("wait, or give up that work: this kills every task that stops, until you restore '" + restore
                + "'", "mure service update " + kill + " --detach " + service.getName());
    }
}
