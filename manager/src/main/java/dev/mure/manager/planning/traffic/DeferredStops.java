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
 * Identifies deferred stops: tasks that are to stop, but whose new desired state is not sent to the agent yet. Planners are
 * unaware of the deferral: to them the task was asked to stop, and just takes a little longer.
 */
public final class DeferredStops {

    /** Maximum state time for which a connected node that does not acknowledge the routes can defer a stop. */
    public static final long MAX_DEFERRAL_MILLIS = 5_000;
    /** The same for a node whose session has closed: its kernel uses the old routes until its agent is back. */
    static final long MAX_RECONNECT_DEFERRAL_MILLIS = 15_000;
    /** Time that agents give a process to accept the connections that have already reached it. */
    private static final long ACCEPT_GRACE_MILLIS = 3_000;
    private static final Comparator<DelayedService> BY_SERVICE = Comparator.comparing(DelayedService::getServiceId);

    private DeferredStops() {}

    /**
     * True if a stopping task still waits for the routes to settle or for its shutdown delay. Once false, it stays
     * false.
     */
    public static boolean isDeferred(ClusterState state, Task task) {
        return awaitsRoutes(state, task) || isDelayed(state, task);
    }

    /** True if the routes are settled and only the shutdown delay defers the stop. */
    public static boolean isDelayed(ClusterState state, Task task) {
        if (!task.hasLeaving() || !TaskStates.isRunning(task) || awaitsRoutes(state, task)) {
            return false;
        }
        List<DelayedService> delayed = settledRoutes(state).getDelayedList();
        int position = Collections.binarySearch(delayed,
                DelayedService.newBuilder().setServiceId(task.getServiceId()).build(), BY_SERVICE);
        return position >= 0 && task.getLeaving().getVersion() > delayed.get(position).getReleasedIndex();
    }

    /** True if any stop is deferred, or the end of a shutdown delay has yet to be recorded. */
    public static boolean needsRelease(ClusterState state) {
        return settledRoutes(state).getDelayedCount() > 0 || !awaitingRoutes(state).isEmpty();
    }

    private static boolean awaitsRoutes(ClusterState state, Task task) {
        return task.hasLeaving() && TaskStates.isRunning(task)
                && Long.compareUnsigned(task.getLeaving().getVersion(), settledRoutes(state).getIndex()) > 0;
    }

    /** Returns the desired state to send to the task's agent: the previous one while the stop is deferred. */
    public static DesiredState effectiveDesiredState(ClusterState state, Task task) {
        return isDeferred(state, task) ? task.getLeaving().getOrder() : task.getDesired();
    }

    /** Returns the tasks whose stop waits for nodes to acknowledge routes, ordered by id. */
    public static List<Task> awaitingRoutes(ClusterState state) {
        List<Task> leaving = state.leavingTasks();
        return leaving.isEmpty() ? leaving : leaving.stream().filter(task -> awaitsRoutes(state, task)).toList();
    }

    /**
     * Describes when the task gets its stop signal, if that takes noticeably long:
     * {@code stops when n2 sends it no more connections}. Otherwise returns an empty string.
     */
    public static String delayReason(ClusterState state, Task task) {
        if (isDelayed(state, task)) {
            return "keeps serving until its shutdown delay has ended";
        }
        if (!isDeferred(state, task)) {
            return drainReason(state, task);
        }
        List<String> nodes = settledRoutes(state).getAwaitedNodeIdsList();
        return nodes.isEmpty()
                ? ""
                : "stops when " + nodes.stream().map(id -> state.node(id).map(Node::getName).orElse(id))
                        .collect(Collectors.joining(", ")) + (nodes.size() == 1 ? " sends" : " send")
                        + " it no more connections";
    }

    private static String drainReason(ClusterState state, Task task) {
        long remainingMillis = task.getLeaving().getClockMillis() + MAX_DEFERRAL_MILLIS - state.clockMillis();
        return state.service(task.getServiceId())
                .map(service -> TaskDrains.period(state, service, task))
                .filter(period -> task.hasLeaving() && TaskStates.isRunning(task)
                        && Durations.isPositive(period) && remainingMillis + Durations.toMillis(period) > 0)
                .map(_ -> "stops when its connections have closed, or its drain period has ended")
                .orElse("");
    }

    /**
     * Returns the maximum time that stopping a task of the service takes in addition to its grace period. Shutdown
     * delay and drain period are summed, because an agent that was restarted in between does not overlap them.
     */
    public static long maxStopDelayMillis(Service service) {
        EndpointSpec endpoint = service.getEndpoint();
        boolean isRouted = TaskStates.hasIngress(endpoint) || service.getVirtualIpsCount() > 0
                || endpoint.getMode() == EndpointSpec.Mode.DNSRR;
        long delay = ShutdownDelay.millis(service);
        // A shutdown delay makes even an unrouted task wait for the routes.
        return isRouted || delay > 0
                ? delay + MAX_RECONNECT_DEFERRAL_MILLIS + ACCEPT_GRACE_MILLIS + TaskDrains.maxMillis(service)
                : 0;
    }

    public static SettledRoutes settledRoutes(ClusterState state) {
        return state.cluster().map(Cluster::getSettledRoutes).orElseGet(SettledRoutes::getDefaultInstance);
    }
}
