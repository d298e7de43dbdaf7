package dev.mure.manager.state.store;

import dev.mure.features.FeatureLevel;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.util.List;

/** Reads what agents report about their machines. */
public final class NodeConditions {

    private NodeConditions() {}

    /** True from when the node's machine starts to shut down until its next agent connects, and in a leave's handover. */
    public static boolean isShuttingDown(Node node) {
        return node.getDescription().getShuttingDown() || isHandingOverToLeave(node);
    }

    /** True in the first phase of a leave, in which the node is only paused, and its tasks serve until they have moved. */
    public static boolean isHandingOverToLeave(Node node) {
        return node.getLeaving() && node.getAvailability() == Node.Availability.PAUSE
                && node.getState() != NodeState.NODE_STATE_DOWN;
    }

    /** True if a user has set the node active, its machine is not shutting down, and its agent is not too old. */
    public static boolean isActive(Node node) {
        return node.getAvailability() == Node.Availability.ACTIVE && !isShuttingDown(node) && !isAgentTooOld(node);
    }

    /**
     * True if the node's last agent was older than the previous release. Such an agent keeps its session, because the
     * tasks of a node that is down would be started again elsewhere. But it is held: it gets only the assignments of
     * the tasks that it has already prepared, and nothing else that it could misread.
     */
    public static boolean isAgentTooOld(Node node) {
        return node.hasDescription() && node.getDescription().getFeatureLevel() < FeatureLevel.MINIMUM;
    }

    /** True if the node is sent the current routes, and acknowledges them. */
    public static boolean receivesRoutes(Node node) {
        return TaskStates.isProxying(node) && !isAgentTooOld(node);
    }

    /** True if tasks are leaving the node: all of them after a user's drain, or the movable ones before a shutdown. */
    public static boolean isDraining(Node node) {
        return node.getAvailability() == Node.Availability.DRAIN || isShuttingDown(node);
    }

    /** Returns the disk faults that the node's agent has last reported. */
    public static List<HostCondition.DiskFault> diskFaults(Node node) {
        return node.getDescription().getConditionsList().stream().filter(HostCondition::hasDiskFault)
                .map(HostCondition::getDiskFault).toList();
    }

    public static boolean hasDiskFault(Node node) {
        return node.getDescription().getConditionsCount() > 0 && !diskFaults(node).isEmpty();
    }
}
