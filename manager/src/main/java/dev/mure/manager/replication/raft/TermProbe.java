package dev.mure.manager.replication.raft;

import java.io.IOException;
import java.time.Duration;

/** Queries another member for its Raft term. */
@FunctionalInterface
public interface TermProbe {

    /**
     * Returns the member's {@link RaftMember#currentTerm()}, read after this call started. Called concurrently from
     * several threads.
     *
     * @throws IOException if there was no response in time
     */
    long termOf(String peerId, Duration timeout) throws IOException;
}
