package dev.mure.manager.state.store;

import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskOrBuilder;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;

/** Predicates on a task's position in the monotonic order of {@link TaskState}. */
public final class TaskStates {

    private TaskStates() {}

    /** True if a task in this observed state will never run again. */
    public static boolean isTerminal(TaskState observed) {
        return observed.getNumber() > TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /** True if the task's observed state is terminal. */
    public static boolean isTerminal(Task task) {
        return isTerminal(task.getStatus().getState());
    }

    /** True if the task failed on its own, before or after it started running. */
    public static boolean hasFailed(Task task) {
        return switch (task.getStatus().getState()) {
            case TASK_STATE_FAILED, TASK_STATE_REJECTED -> true;
            default -> false;
        };
    }

    /** True if the task's observed state is RUNNING, whatever its desired state. */
    public static boolean isRunning(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_RUNNING;
    }

    /** True if the task has passed an early health check, but none of the engine's. It may have terminated since. */
    public static boolean isProvisional(Task task) {
        return task.getStatus().getContainer().getProvisionalHealth() != ProvisionalHealth.NOT_PROVISIONAL;
    }

    /** True if the task is RUNNING only because of an early health check, and has failed its latest check. */
    public static boolean failsAfterEarlyPass(Task task) {
        return isRunning(task) && task.getStatus().getContainer().getProvisionalHealth() == ProvisionalHealth.FAILING;
    }

    /** True if the task runs, is not asked to stop, and its service's primary command succeeds in it. */
    public static boolean isPrimary(Task task) {
        return isRunning(task) && isDesired(task) && task.getStatus().getContainer().getPrimary();
    }

    /** True if the task is unhealthy, and keeps running because its service says so. */
    public static boolean isKeptUnhealthy(Task task) {
        return isRunning(task) && task.getStatus().getContainer().getUnhealthy();
    }

    /** True if the task is RUNNING, and is not kept although it is unhealthy. */
    public static boolean isAvailable(Task task) {
        return isRunning(task) && !isKeptUnhealthy(task);
    }

    /** True if the task is RUNNING although it fails its health check, after an early pass or because it is kept. */
    public static boolean failsCheck(Task task) {
        return failsAfterEarlyPass(task) || isKeptUnhealthy(task);
    }

    /** True if the task's program may have written. */
    public static boolean hasStarted(Task task) {
        TaskStatus status = task.getStatus();
        return isRunning(task) || status.getState() == TaskState.TASK_STATE_COMPLETE
                || status.getRunningClockMillis() > 0 || status.getContainer().getStarted();
    }

    /**
     * True if the task's desired state is at most RUNNING: it is to be prepared or run, not stopped or removed. It may
     * have terminated nevertheless.
     */
    public static boolean isDesired(Task task) {
        return task.getDesired().getState().getNumber() <= TaskState.TASK_STATE_RUNNING_VALUE;
    }

    /**
     * True if a status reported by an agent changes the current one. States never move backwards, and a task that stays
     * in a terminal state is not updated.
     */
    public static boolean isNewStatus(TaskStatus current, TaskStatus reported) {
        if (current.getState() == reported.getState()) {
            return !isTerminal(current.getState())
                    && !(current.getMessage().equals(reported.getMessage())
                            && current.getError().equals(reported.getError())
                            && (!reported.hasContainer() || current.getContainer().equals(reported.getContainer())));
        }
        return isBefore(current.getState(), reported.getState());
    }

    /** True if the task uses capacity on a node: it is assigned and not terminal, whatever its desired state. */
    public static boolean occupiesNode(Task task) {
        return !task.getNodeId().isEmpty() && !isTerminal(task);
    }

    /** True if the task uses capacity on a node and is still desired. */
    public static boolean isLive(Task task) {
        return occupiesNode(task) && isDesired(task);
    }

    /** True if the task's agent is allowed to run it, and has not reported its end. Its node may be down. */
    public static boolean mayRun(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && occupiesNode(task);
    }

    /** True if every node forwards traffic to the tasks of a service with this endpoint. */
    public static boolean hasIngress(EndpointSpec endpoint) {
        return endpoint.getPortsCount() > 0 || endpoint.getDomainsCount() > 0;
    }

    /** True if clients can address the task: its service has ingress, or the task has network addresses. */
    public static boolean isAddressable(TaskOrBuilder task, Service service) {
        return hasIngress(service.getEndpoint()) || task.getAddressesCount() > 0;
    }

    /**
     * True if nodes may proxy connections to the task, provided that it is addressable. The state of the task's node is
     * ignored: other nodes stop proxying only when they learn that it is down, which takes as long as any other route
     * update.
     *
     * @param node the task's node
     */
    public static boolean isRoutable(TaskOrBuilder task, Node node) {
        return task.getStatus().getState() == TaskState.TASK_STATE_RUNNING
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && !task.getStatus().getContainer().getUnhealthy()
                && !node.getDescription().getTrafficAddress().isEmpty();
    }

    /** True if a node proxies connections, to local and remote tasks. */
    public static boolean isProxying(Node node) {
        return node.getState() == NodeState.NODE_STATE_READY && !node.getDescription().getTrafficAddress().isEmpty();
    }

    /** True if the task has left the routes in order to stop, and has not terminated yet. */
    static boolean isLeaving(Task task) {
        return task.hasLeaving() && !isTerminal(task);
    }

    /** True if {@code a} comes before {@code b} in the order of states. */
    public static boolean isBefore(TaskState a, TaskState b) {
        return a.getNumber() < b.getNumber();
    }
}
