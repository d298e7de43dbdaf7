package dev.mure.manager.replication.raft.random;

/** A step of the cluster that a fault can delay, or that can end a fault. */
sealed interface Event permits Message, Event.LogCall, Event.DiskSync, Event.LeaderReady, Event.WriteConfirmed {

    /** A thread is about to call a method of a member's log, without holding the member's monitor. */
    record LogCall(String member, String method) implements Event {}

    /** A member is about to sync its log. */
    record DiskSync(String member) implements Event {}

    /** A new leader accepts writes. */
    record LeaderReady(String member, long term) implements Event {}

    /** A client has learned that its write is committed. */
    record WriteConfirmed(long term, long stateIndex) implements Event {}
}
