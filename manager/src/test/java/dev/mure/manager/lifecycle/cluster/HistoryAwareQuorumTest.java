package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.HistoryPosition;
import dev.mure.v1.ManagerHistory;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryAwareQuorumTest {

    @ParameterizedTest
    @CsvSource({"m2-1, true", "m2-2, false"})
    void aManagerIsDivergedOnlyUnderTheRaftIdThatReportedIt(String voter, boolean unreachable) {
        HistoryPosition position = HistoryPosition.newBuilder().setIndex(7).build();
        ManagerHistory diverged = ManagerHistory.newBuilder().setRaftPeerId("m2-1").setPosition(position).build();
        ManagerHistory own = ManagerHistory.newBuilder().setRaftPeerId("m1-1").setHasLeader(true)
                .addDiverged(DivergedNode.newBuilder().setRaftPeerId("m2-1").setPosition(position)).build();

        HistoryAwareQuorum quorum = new HistoryAwareQuorum(new InMemoryManager.FakeQuorum(),
                () -> new ManagerHistories(own, List.of(diverged)), () -> Set.of(new Voter(voter, "")));

        assertThat(quorum.unreachableSince("m2").isPresent()).isEqualTo(unreachable);
    }
}
