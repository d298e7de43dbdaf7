package dev.mure.manager.planning;

/** Why a node can't take a task, in the order in which nodes are asked; the first that applies is told. */
public enum PlacementFailure {

    /** It is not ready, its engine is in trouble, or a user keeps new tasks away from it. */
    NOT_AVAILABLE,
    /** Less is left than the task reserves. */
    RESOURCES,
    /** It does not meet the constraints. */
    CONSTRAINTS,
    /** It can't run the image's platform, or the one that the spec asks for. */
    PLATFORM,
    /** Its agent does not know something that the task asks for. */
    OLDER_AGENT,
    /** Its agent knows it, and has no means to do it. */
    UNSUPPORTED,
    /** It takes no part in a network of the task. */
    NETWORK,
    /** Another task holds a port. */
    HOST_PORT,
    /** It has as many tasks of the service as it may have. */
    MAX_REPLICAS,
    /** It has no address for the task in one of its networks. */
    ADDRESS,
    /** It is about to delete a volume of that name. */
    VOLUME,
    /** A task of a removed service is still stopping there on the same data. */
    DATA_IN_USE;

    /** Docker's words for it. */
    public String on(int count) {
        String nodes = count == 1 ? "1 node" : count + " nodes";
        return switch (this) {
            case NOT_AVAILABLE -> nodes + " not available for new tasks";
            case RESOURCES -> "insufficient resources on " + nodes;
            case CONSTRAINTS -> "scheduling constraints not satisfied on " + nodes;
            case PLATFORM -> "unsupported platform on " + nodes;
            case OLDER_AGENT -> nodes + (count == 1 ? " runs" : " run") + " an older agent";
            case UNSUPPORTED -> "not supported by the runtime of " + nodes;
            case NETWORK -> nodes + (count == 1 ? " takes" : " take") + " no part in its networks";
            case ADDRESS -> "no address left in its networks on " + nodes;
            case MAX_REPLICAS -> "max replicas per node limit exceed on " + nodes;
            case HOST_PORT -> "host-mode port already in use on " + nodes;
            case DATA_IN_USE -> "a removed service still uses its data on " + nodes;
            case VOLUME -> "its volume is being removed from " + nodes;
        };
    }
}
