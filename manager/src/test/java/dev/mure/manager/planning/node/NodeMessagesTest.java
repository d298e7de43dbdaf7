package dev.mure.manager.planning.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Timestamps;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class NodeMessagesTest {

    private final Node.Builder down = Node.newBuilder().setState(NodeState.NODE_STATE_DOWN);
    private final Node.Builder ready = Node.newBuilder().setState(NodeState.NODE_STATE_READY);

    @Test
    void theFieldsCountWhateverTheMessageSays() {
        assertThat(NodeMessages.downSince(down.setDownSince(Timestamps.EPOCH).setMessage("gone").build()))
                .contains(Instant.EPOCH);
        assertThat(HeldNodes.isHeld(ready.setHeld(true).setMessage("reworded").build())).isTrue();
    }

    @Test
    void readsTheMessagesOfOlderReleases() {
        down.setMessage("agent not heard from since 2031-05-04T03:17:00Z, longer than the grace period of 5s");
        ready.setMessage("held: its agent has changes that the cluster has lost");

        assertThat(NodeMessages.downSince(down.build())).contains(Instant.parse("2031-05-04T03:17:00Z"));
        assertThat(HeldNodes.isHeld(ready.build())).isTrue();
    }

    @Test
    void ignoresFieldsThatAnOlderReleaseDidNotClear() {
        Node returned = ready.setHeld(true).setDownSince(Timestamps.EPOCH).build();

        assertThat(NodeMessages.downSince(returned)).isEmpty();
        assertThat(HeldNodes.isHeld(returned)).isFalse();
    }
}
