package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.manager.NodeMutations;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.StatusReport;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeSupport;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that volume orders reach the agents, and that their results reach the state. */
class VolumeOrdersDispatchTest extends DispatcherFixture {

    @Test
    void sendsOrdersAndRecordsTheirResults() throws Exception {
        try (FakeAgent source = connect("n1"); FakeAgent target = connect("n2")) {
            put("id: 'volume/a' name: 'a' volume { holders { node_id: 'n1' } }");
            put("""
                    id: 'volume-move/m' name: 'm'
                    volume_move { volumes: ['a', 'b'] source_node_id: 'n1' target_node_id: 'n2' phase: COPYING }""");
            assertThat(nextOrders(source)).extracting(order -> order.getServe().getReaderNodeId()).containsExactly("n2",
                    "n2");
            List<VolumeOrder> pulls = nextOrders(target);
            assertThat(pulls).extracting(order -> order.getPull().getSource().getNodeId()).containsExactly("n1", "n1");

            // Only the node that has an order can report its result.
            report(source, pulls);
            assertThat(source.next().hasStatusAck()).isTrue();
            assertThat(move().getDoneVolumesList()).isEmpty();

            report(target, pulls);
            assertThat(target.next().hasStatusAck()).isTrue();
            assertThat(move().getDoneVolumesList()).containsExactly("a", "b");
            assertThat(nextOrders(source)).extracting(order -> order.getServe().getGeneration()).containsExactly(1L,
                    0L);

            state.apply(Mutation.newBuilder().setRemoveObject("volume-move/m").build());
            assertThat(nextOrders(source)).isEmpty();
            assertThat(nextOrders(target)).isEmpty();
        }
    }

    @Test
    void sendsNoOrdersToAnAgentThatCannotExecuteThem() throws Exception {
        try (FakeAgent older = new FakeAgent(channel).hello("n1")) {
            older.awaitWelcome();
            report(older, List.of());
            assertThat(older.next().hasStatusAck()).isTrue();
        }
    }

    private FakeAgent connect(String nodeId) throws InterruptedException {
        FakeAgent agent = new FakeAgent(channel).hello(Hello.newBuilder().setNodeId(nodeId)
                .setDescription(NodeMutations.agent().setVolumeSupport(VolumeSupport.getDefaultInstance())));
        agent.awaitWelcome();
        assertThat(nextOrders(agent)).isEmpty();
        return agent;
    }

    private static List<VolumeOrder> nextOrders(FakeAgent agent) throws InterruptedException {
        ManagerMessage message = agent.next();
        assertThat(message.getKindCase()).isEqualTo(ManagerMessage.KindCase.VOLUME_ORDERS);
        return message.getVolumeOrders().getOrdersList();
    }

    private static void report(FakeAgent agent, List<VolumeOrder> done) {
        StatusReport.Builder report = StatusReport.newBuilder().setSequence(1);
        done.forEach(order -> report.addVolumeResultsBuilder().setOrderId(order.getId()));
        agent.send(AgentMessage.newBuilder().setStatuses(report).build());
    }

    private void put(String object) throws TextFormat.ParseException {
        state.apply(Mutation.newBuilder().setPutObject(TextFormat.parse(object, NamedObject.class)).build());
    }

    private VolumeMove move() {
        return state.current().object("volume-move/m").orElseThrow().getVolumeMove();
    }
}
