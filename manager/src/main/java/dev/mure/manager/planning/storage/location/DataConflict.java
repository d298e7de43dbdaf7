package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;

/** A reason why a task cannot start on its data yet. */
public sealed interface DataConflict permits ServiceFence.Blocker, WriterFence.Writer, MoveFence.Moving {

    /** Describes the task or the move that has the data. */
    String describe(ClusterState state);

    /** Returns, for example, {@code waits for its data: db.1 of a removed service is still stopping on volume pg}. */
    default String describeWait(ClusterState state) {
        return "waits for its data: " + describe(state);
    }
}
