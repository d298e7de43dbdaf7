package dev.mure.manager.replication.raft.feed;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;

/**
 * The changes since a subscriber's previous update.
 *
 * @param state the latest state that matched the subscription when the change was taken
 * @param delta the difference from the previous change's state; may include unchanged objects, but never omits a
 *     changed one
 */
public record StateChange(ClusterState state, StateDelta delta) {}
