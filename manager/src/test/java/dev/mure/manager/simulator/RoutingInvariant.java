package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Node;
import dev.mure.v1.Session;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.Optional;
import java.util.Set;

/** Checks that no task stops while a node still routes connections to it, unless that node is late or has reconnected. */
final class RoutingInvariant {
    private static final long MAX_WAIT_MILLIS = 5_000;

    private RoutingInvariant() {}

    /** @param routed the tasks that were in the routes before the transaction */
    static void checkStopsAreHeld(ClusterState before, ClusterState after, Transaction transaction,
            Set<String> routed) {
        for (String id : Invariants.changedTasks(transaction)) {
            Optional<Task> stopped = after.task(id).filter(task -> !TaskStates.isDesired(task));
            if (routed.contains(id) && stopped.isPresent()
                    && before.task(id).filter(TaskStates::isDesired).isPresent()) {
                Invariant.UNROUTED_BEFORE_STOP.check(stopped.get().hasLeaving(), "a stop does not wait for the routes",
                        stopped.get());
            }
        }
    }

    /** Compares two successive orders to the agent of a task that is to stop. */
    static void checkStopIsFinal(Task task, DesiredState earlier, DesiredState later) {
        Invariant.TASK_STATES_ADVANCE.check(!TaskStates.isBefore(later.getState(), earlier.getState()),
                "a released stop is held again", task);
    }

    /** @param routed the tasks to which the agent routes connections in its current session */
    static void checkStop(ReplicatedLog log, String taskId, SimulatedAgent agent, Set<String> routed) {
        Task task = log.state().task(taskId).orElse(Task.getDefaultInstance());
        Session session = log.state().node(agent.nodeId()).orElse(Node.getDefaultInstance()).getSession();
        long sinceMillis = task.getLeaving().getClockMillis();
        if (task.hasLeaving() && log.clock() - sinceMillis < MAX_WAIT_MILLIS && session.getId().equals(agent.session())
                && session.getOpenedClockMillis() < sinceMillis) {
            Invariant.UNROUTED_BEFORE_STOP.check(!routed.contains(taskId), "a node routes to a stopping task",
                    agent.nodeId(), task);
        }
    }
}
