package dev.mure.manager.replication.raft;

/** A member's current Raft role. */
public enum MemberRole {
    /** The leader, which may not have applied all earlier entries yet. */
    LEADER,
    /** Campaigns in an election. */
    CANDIDATE,
    /** Follows a leader, or waits for one. */
    FOLLOWER,
    /** Waits to be admitted, or is a non-voting member. */
    LISTENER
}
