package dev.mure.manager.replication.raft.voters;

/**
 * A voting member.
 *
 * @param peerId {@code <node id>-<incarnation>}
 * @param address the {@code HOST:PORT} for its Raft traffic
 */
public record Voter(String peerId, String address) {}
