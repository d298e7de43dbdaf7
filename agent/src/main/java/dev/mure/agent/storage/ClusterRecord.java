package dev.mure.agent.storage;

import java.util.List;

/**
 * The agent's persistent information about its cluster.
 *
 * @param clusterId empty before the first welcome message
 * @param epoch the cluster epoch of the last applied assignments; the agent accepts only managers that have reached at
 *     least this epoch and {@code index}
 * @param leadershipId the leadership that wrote {@code index}; 0 if unknown
 * @param managers the gRPC addresses, as HOST:PORT
 * @param cleanedUpNode the last node id for which the containers of predecessor nodes on this host were cleaned up
 * @param refusal {@code NODE/ID} if the managers refused this agent as a clone of that node; otherwise empty
 */
public record ClusterRecord(String clusterId, long epoch, long index, long leadershipId, List<String> managers,
        String cleanedUpNode, String refusal) {

    public static final ClusterRecord NONE = new ClusterRecord("", 0, 0, 0, List.of(), "", "");

    public ClusterRecord {
        managers = List.copyOf(managers);
    }

    public ClusterRecord withClusterId(String cluster) {
        return new ClusterRecord(cluster, epoch, index, leadershipId, managers, cleanedUpNode, refusal);
    }

    public ClusterRecord withAppliedIndex(long newEpoch, long newIndex, long newLeadershipId) {
        return new ClusterRecord(clusterId, newEpoch, newIndex, newLeadershipId, managers, cleanedUpNode, refusal);
    }

    public ClusterRecord withManagers(List<String> newManagers) {
        return new ClusterRecord(clusterId, epoch, index, leadershipId, newManagers, cleanedUpNode, refusal);
    }

    public ClusterRecord withCleanedUpNode(String nodeId) {
        return new ClusterRecord(clusterId, epoch, index, leadershipId, managers, nodeId, refusal);
    }

    /** Returns true if the node does not need to check this host for containers of predecessor nodes. */
    public boolean isCleanedUp(String nodeId) {
        return cleanedUpNode.equals(nodeId);
    }

    /**
     * @param agentId the id under which the managers refused this agent; empty once they have admitted it
     */
    public ClusterRecord withRefusal(String nodeId, String agentId) {
        return new ClusterRecord(clusterId, epoch, index, leadershipId, managers, cleanedUpNode,
                agentId.isEmpty() ? "" : nodeId + "/" + agentId);
    }

    /** Returns the id under which this agent was refused; empty if it was not, or has joined as another node since. */
    public String refusedAs(String nodeId) {
        return refusal.startsWith(nodeId + "/") ? refusal.substring(nodeId.length() + 1) : "";
    }
}
