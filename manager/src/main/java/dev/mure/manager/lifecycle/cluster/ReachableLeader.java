package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.forwarding.Quorum;
import java.util.Optional;

/**
 * Who leads, for those who have something to tell the leader. A manager may hear a leader that it can't reach: what its agents see
 * would get no further, and the leader, which does not hear it either, takes them for lost.
 */
public record ReachableLeader(KnownLeader known, Quorum quorum) implements KnownLeader {

    @Override
    public Optional<String> leaderId() {
        return known.leaderId().filter(leader -> quorum.silentSince(leader).isEmpty());
    }

    @Override
    public long term() {
        return known.term();
    }

    @Override
    public boolean hears(String nodeId) {
        return known.hears(nodeId);
    }
}
