package dev.mure.manager.api.control.node;

import java.util.Optional;

/** What this manager can do on its way out of the cluster. A port: the process implements it. */
public interface LeaveActions {

    /** This manager was asked to leave: if it loses its vote from now on, that may be its own doing. */
    void begin();

    /** Whether no other manager votes. */
    boolean last();

    /** Why the others could not go on without this one, as far as it can see; it sees that while it leads. */
    Optional<String> obstacle() throws InterruptedException;

    /** Makes another manager the leader, if this one leads. */
    void handOver() throws InterruptedException;

    /** The process ends soon, after the answer had time to get out, and its directory belongs to no cluster any more. Does not block. */
    void end();
}
