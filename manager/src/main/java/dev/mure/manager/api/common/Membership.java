package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AdmitManagerRequest;
import java.time.Duration;
import java.util.List;

/** The Raft group that this manager belongs to. A port: {@code raft} implements it. */
public interface Membership {

    /** The group's UUID. */
    String groupId();

    /** The Raft id of this member. */
    String peerId();

    /** The term of this member; never one that it might go back from. */
    long term();

    /** Makes a running, empty member a voter and lists it as a manager, when it is caught up. Leader only. */
    void admit(AdmitManagerRequest request, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;

    /** The Raft members of a node that have a vote: one if it is a manager, none otherwise, more in the midst of a change. */
    List<String> votersOf(String nodeId);

    /** Whether a Raft member has a vote. */
    boolean votes(String raftPeerId);

    /**
     * Takes a member out of the voters. Done at once if it is none. Leader only.
     *
     * @throws RejectedException if the others could not go on without it; nothing changed
     */
    void release(String raftPeerId, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
}
