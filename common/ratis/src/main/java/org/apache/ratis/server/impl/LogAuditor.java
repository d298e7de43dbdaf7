package org.apache.ratis.server.impl;

import org.apache.ratis.server.protocol.TermIndex;

/**
 * Lets a state machine keep a member with a damaged log out of elections. Added by the Mure project. Ratis calls both
 * methods with the division's monitor held, so they must not block.
 */
public interface LogAuditor {

    /** Called with an entry of the current leader's log: the one that precedes a heartbeat or new entries. */
    void onLeaderNamed(TermIndex entry);

    /** True if the member must neither grant a vote nor campaign. */
    boolean isLogDamaged();
}
