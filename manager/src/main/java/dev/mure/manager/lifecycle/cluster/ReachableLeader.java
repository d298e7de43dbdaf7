package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.forwarding.Quorum;
import java.util.Optional;

/**
 * Reports the leader only while this manager can reach it; for components that send to the leader. A manager may
 * receive from a leader that it cannot reach. Its agents' reports would then get no further, and the leader, which
 * receives nothing from this manager, would consider those agents lost. Likewise, a stalled manager has no new
 * assignments for its agents.
 */
public record ReachableLeader(String selfId, KnownLeader delegate, Quorum quorum) implements KnownLeader {

    @Override
    public Optional<String> leaderId() {
        return delegate.leaderId()
                .filter(leader -> quorum.unreachableSince(leader).isEmpty() && !quorum.isStalled(selfId));
    }

    @Override
    public long term() {
        return delegate.term();
    }

    @Override
    public boolean isInContactWith(String nodeId) {
        return delegate.isInContactWith(nodeId);
    }
}
