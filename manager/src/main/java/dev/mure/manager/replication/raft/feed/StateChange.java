package dev.mure.manager.replication.raft.feed;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;

/**
 * What a subscriber missed.
 *
 * @param state the newest state when it was taken
 * @param delta what differs from the state of the change before; may name too much, never too little
 */
public record StateChange(ClusterState state, StateDelta delta) {}
