package dev.mure.manager.replication.raft;

/** Thrown when a membership change was rejected or failed. The membership is unchanged. */
public final class MembershipException extends Exception {

    private static final long serialVersionUID = 1L;

    public MembershipException(String message) {
        super(message);
    }
}
