package dev.mure.manager.planning.traffic;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Cluster;
import dev.mure.v1.DelayedService;
import dev.mure.v1.DesiredState;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Stops whose order does not reach the agent yet. Planners know nothing of it: for them a task is told to stop when they say so, and takes
 * a little longer.
 */
public final class HeldStops {

    /** A node that does not confirm holds up a stop for so long at most, in state time. */
    public static final long LONGEST_MILLIS = 5_000;
    /** Which agents give a program to accept what came to it. */
    private static final long ACCEPTING_MILLIS = 3_000;
    private static final Comparator<DelayedService> BY_SERVICE = Comparator.comparing(DelayedService::getServiceId);

    private HeldStops() {}

    /** Whether a task that is to stop still waits for the routes or for its shutdown delay. Once false it stays so. */
    public static boolean isHeld(ClusterState state, Task task) {
        return awaitsRoutes(state, task) || isDelayed(state, task);
    }

    /** Whether the routes are settled, and only the shutdown delay holds the stop. */
    public static boolean isDelayed(ClusterState state, Task task) {
        if (!task.hasLeaving() || !TaskStates.running(task) || awaitsRoutes(state, task)) {
            return false;
        }
        List<DelayedService> delayed = settled(state).getDelayedList();
        int position = Collections.binarySearch(delayed,
                DelayedService.newBuilder().setServiceId(task.getServiceId()).build(), BY_SERVICE);
        return position >= 0 && task.getLeaving().getVersion() > delayed.get(position).getReleasedIndex();
    }

    /** Whether any stop is held, or the end of a shutdown delay is still to be recorded. */
    public static boolean needRelease(ClusterState state) {
        return settled(state).getDelayedCount() > 0 || !in(state).isEmpty();
    }

    private static boolean awaitsRoutes(ClusterState state, Task task) {
        return task.hasLeaving() && TaskStates.running(task)
                && Long.compareUnsigned(task.getLeaving().getVersion(), settled(state).getIndex()) > 0;
    }

    /** What the task's agent is to go by now. */
    public static DesiredState order(ClusterState state, Task task) {
        return isHeld(state, task) ? task.getLeaving().getOrder() : task.getDesired();
    }

    /** The tasks whose stop waits for nodes to confirm routes, by id. */
    public static List<Task> in(ClusterState state) {
        List<Task> leaving = state.leavingTasks();
        return leaving.isEmpty() ? leaving : leaving.stream().filter(task -> awaitsRoutes(state, task)).toList();
    }

    /**
     * When the task gets its stop signal, where that takes noticeably long: {@code stops when n2 sends it no more connections}; else empty.
     */
    public static String whyLate(ClusterState state, Task task) {
        if (isDelayed(state, task)) {
            return "keeps serving until its shutdown delay is over";
        }
        if (!isHeld(state, task)) {
            return whyItDrains(state, task);
        }
        List<String> nodes = settled(state).getAwaitedNodeIdsList();
        return nodes.isEmpty()
                ? ""
                : "stops when " + nodes.stream().map(id -> state.node(id).map(Node::getName).orElse(id))
                        .collect(Collectors.joining(", ")) + (nodes.size() == 1 ? " sends" : " send")
                        + " it no more connections";
    }

    private static String whyItDrains(ClusterState state, Task task) {
        long left = task.getLeaving().getClockMillis() + LONGEST_MILLIS - state.clockMillis();
        return state.service(task.getServiceId())
                .map(service -> service.getEndpoint().getDrainPeriod())
                .filter(period -> task.hasLeaving() && TaskStates.running(task)
                        && Durations.isPositive(period) && left + Durations.toMillis(period) > 0)
                .map(_ -> "stops when its connections have ended, or its drain period has")
                .orElse("");
    }

    /**
     * What stopping a task of the service takes at most beside its grace period. Delay and drain period are added, since
     * an agent that is older, or was restarted in between, does not overlap them.
     */
    public static long longestMillis(Service service) {
        EndpointSpec endpoint = service.getEndpoint();
        boolean isCalled = endpoint.getPortsCount() > 0 || service.getVirtualIpsCount() > 0
                || endpoint.getMode() == EndpointSpec.Mode.DNSRR;
        return ShutdownDelay.millis(service)
                + (isCalled ? LONGEST_MILLIS + ACCEPTING_MILLIS + Durations.toMillis(endpoint.getDrainPeriod()) : 0);
    }

    static SettledRoutes settled(ClusterState state) {
        return state.cluster().map(Cluster::getSettledRoutes).orElseGet(SettledRoutes::getDefaultInstance);
    }
}
