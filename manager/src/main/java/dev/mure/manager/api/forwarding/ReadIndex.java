package dev.mure.manager.api.forwarding;

import dev.mure.manager.replication.leader.NotLeadingException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;

/**
 * The leader's confirmation of a linearizable read (Raft's ReadIndex). Implemented by the read barrier in {@code raft}.
 */
public interface ReadIndex {

    /**
     * Returns the log index that a linearizable read must wait for, after a quorum has confirmed this manager's term.
     *
     * @throws NotLeadingException if this manager is not the leader, or cannot confirm that it is
     */
    long confirm(Duration timeout) throws NotLeadingException, TimeoutException, InterruptedException;
}
