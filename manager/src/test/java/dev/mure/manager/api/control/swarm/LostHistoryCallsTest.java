package dev.mure.manager.api.control.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.v1.AcceptLostHistoryRequest;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DivergedNode;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LostHistoryCallsTest {

    @Test
    void onlyAForwardingManagerMayNameReplacedManagers() throws IOException {
        DivergedNode replaced = DivergedNode.newBuilder().setNodeName("m3").setRaftPeerId("m3-1").build();
        FakeState state = new FakeState();
        try (InMemoryManager leader = new InMemoryManager("m1", state, Duration.ofSeconds(15));
                InMemoryManager follower = new InMemoryManager("m2", state, Duration.ofSeconds(15))) {
            leader.initialise();
            leader.registerManager(follower);
            follower.decisions.leading(false);
            follower.leadership.leader = Optional.of("m1");
            for (InMemoryManager called : List.of(leader, follower)) {
                assertThatThrownBy(() -> accept(called, List.of(replaced)))
                        .hasMessageContainingAll("INVALID_ARGUMENT", "replaced_managers");
            }
            assertThat(state.current().cluster().orElseThrow().getEpoch()).isEqualTo(1);

            follower.histories.acceptWithoutLeader(List.of(replaced));
            accept(follower, List.of());

            assertThat(state.current().cluster().orElseThrow().getHistory().getAcceptedList())
                    .containsExactly(replaced);
        }
    }

    private static void accept(InMemoryManager manager, List<DivergedNode> replaced) {
        ManagedChannel channel = manager.connect();
        try {
            var _ = ControlGrpc.newBlockingStub(channel)
                    .acceptLostHistory(AcceptLostHistoryRequest.newBuilder().addAllReplacedManagers(replaced).build());
        } finally {
            channel.shutdownNow();
        }
    }
}
