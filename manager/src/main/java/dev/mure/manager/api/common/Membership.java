package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AdmitManagerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The Raft group that this manager belongs to. A port, implemented on top of {@code raft}. */
public interface Membership {

    /** Returns the group's UUID. */
    String groupId();

    /** Returns the Raft id of this member. */
    String peerId();

    /** Returns this member's term, which never decreases afterwards. */
    long term();

    /** Makes a running, empty member a voter once it has caught up, and lists it as a manager. Leader only. */
    void admit(AdmitManagerRequest request, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;

    /**
     * Returns the Raft ids of a node's voting members: one for a manager, none for other nodes, and several during a
     * membership change.
     */
    List<String> votersOf(String nodeId);

    /** True if the Raft member is a voter. */
    boolean isVoter(String raftPeerId);

    /** Returns the Raft ids of the voters that run but do not advance; empty unless this member is the leader. */
    Set<String> stalledVoters();

    /**
     * Removes a member from the voters. A no-op if it is not a voter. Leader only.
     *
     * @throws RejectedException if the remaining voters would have no quorum; nothing is changed
     */
    void removeVoter(String raftPeerId, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
}
