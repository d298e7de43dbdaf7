package dev.mure.manager.replication.raft.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ManagerHistory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PeerHistoriesTest {

    private static final String VOTER = "m2-1";

    private static final class FakeMember implements PeerHistories.Member {
        @Override
        public String peerId() {
            return "m1-1";
        }

        @Override
        public ClusterState state() {
            return ClusterState.empty();
        }

        @Override
        public boolean isReplaying() {
            return false;
        }

        @Override
        public boolean hasLeader() {
            return false;
        }

        @Override
        public boolean isVoter(String peerId) {
            return peerId.equals(VOTER);
        }

        @Override
        public boolean isRecoveryPending() {
            return false;
        }

        @Override
        public void pingPeers() {}
    }

    @Test
    void ofAnOldReportOnlyAVotersPositionRemains() {
        AtomicLong nanos = new AtomicLong();
        PeerHistories histories = new PeerHistories(new FakeMember(), nanos::get);
        ManagerHistory voter = ManagerHistory.newBuilder().setRaftPeerId(VOTER).setHasLeader(true).build();
        ManagerHistory former = voter.toBuilder().setRaftPeerId("m3-1").build();
        histories.record(VOTER, voter);
        histories.record("m3-1", former);

        nanos.set(TimeUnit.SECONDS.toNanos(14));
        histories.recordNoHistory(VOTER);
        assertThat(histories.current().peers()).containsExactly(voter, former);

        nanos.set(TimeUnit.SECONDS.toNanos(16));
        assertThat(histories.current().peers()).containsExactly(voter.toBuilder().clearHasLeader().build());
    }
}
