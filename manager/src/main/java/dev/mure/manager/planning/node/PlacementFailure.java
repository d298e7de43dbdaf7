package dev.mure.manager.planning.node;

import java.util.Optional;

/** The reasons why a node cannot accept a task. Equally frequent reasons are listed in this order. */
public enum PlacementFailure {

    /** The node is not ready, has an engine problem, or is drained or paused. */
    NOT_AVAILABLE,
    /** The node has fewer free resources than the task reserves. */
    RESOURCES,
    /** The node does not meet the placement constraints. */
    CONSTRAINTS,
    /** The node does not support the image's platform, or the platform that the spec requires. */
    PLATFORM,
    /** The node's agent predates a feature that the task uses. */
    OLDER_AGENT,
    /** The agent is recent enough for a feature, but its runtime does not support it. */
    UNSUPPORTED,
    /** The node's agent does not listen for the connections that other nodes forward from published ports. */
    NODE_ADDRESS,
    /** The node lacks a device or the OCI runtime that the task uses. */
    DEVICE,
    /** The node does not participate in one of the task's networks. */
    NETWORK,
    /** Another task holds a required host port. */
    HOST_PORT,
    /** The node already has the maximum number of the service's tasks. */
    MAX_REPLICAS,
    /** The node has no address for the task in one of its networks. */
    ADDRESS,
    /** The node is about to delete a volume with the same name as one of the task's. */
    VOLUME,
    /** The node has an outdated copy of one of the task's volumes. */
    VOLUME_OUTDATED,
    /** One of the task's volumes is being moved from or to the node. */
    VOLUME_MOVING,
    /** A task of a removed service is still stopping on the node and uses the same data. */
    DATA_IN_USE,
    /** Another replica has the data that one of the task's exclusive mounts would get on the node. */
    SECOND_WRITER;

    public Optional<PlacementFailure> unless(boolean passed) {
        return passed ? Optional.empty() : Optional.of(this);
    }

    /** Describes this failure on the given number of nodes, in Docker's wording. */
    public String describe(int count) {
        return count == 1 ? describe("1 node", true) : describe(count + " nodes", false);
    }

    /** Describes this failure on a node that the sentence has already named. */
    public String describeOnNamedNode() {
        return describe("it", true);
    }

    private String describe(String nodes, boolean singular) {
        return switch (this) {
            case NOT_AVAILABLE -> nodes + " not available for new tasks";
            case RESOURCES -> "insufficient resources on " + nodes;
            case CONSTRAINTS -> "scheduling constraints not satisfied on " + nodes;
            case PLATFORM -> "unsupported platform on " + nodes;
            case OLDER_AGENT -> nodes + (singular ? " runs" : " run") + " an older agent";
            case UNSUPPORTED -> "not supported by the runtime of " + nodes;
            case NODE_ADDRESS -> nodes + (singular ? " has" : " have") + " no address for other nodes";
            case DEVICE -> "missing device on " + nodes;
            case NETWORK -> nodes + (singular ? " takes" : " take") + " no part in its networks";
            case ADDRESS -> "no address left in its networks on " + nodes;
            case MAX_REPLICAS -> "max replicas per node limit exceed on " + nodes;
            case HOST_PORT -> "host-mode port already in use on " + nodes;
            case DATA_IN_USE -> "another service still uses its data on " + nodes;
            case SECOND_WRITER -> "another replica writes its data on " + nodes;
            case VOLUME_OUTDATED -> "its volume is outdated on " + nodes;
            case VOLUME_MOVING -> "its volume is being moved or restored on " + nodes;
            case VOLUME -> "its volume is being removed from " + nodes;
        };
    }
}
