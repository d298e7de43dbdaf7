package dev.mure.manager.replication.raft;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StateCopyHeader;

/**
 * One member's applied state, with all that another member of the same group needs to continue from it.
 *
 * @param header contains data keys
 */
public record StateCopy(StateCopyHeader header, ClusterState state) {

    @Override
    public String toString() {
        return "StateCopy[index " + state.index() + "]";
    }
}
