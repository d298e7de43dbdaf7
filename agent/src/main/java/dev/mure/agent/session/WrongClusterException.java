package dev.mure.agent.session;

/**
 * Signals that this node is not a member of the cluster whose managers it contacted: it belongs to another cluster, or
 * was removed. An operator has to resolve this.
 */
public final class WrongClusterException extends Exception {

    private static final long serialVersionUID = 1L;

    /**
     * @param message names the cluster and the node
     */
    public WrongClusterException(String message) {
        super(message);
    }
}
