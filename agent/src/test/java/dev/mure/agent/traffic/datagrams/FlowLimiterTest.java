package dev.mure.agent.traffic.datagrams;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FlowLimiterTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final EmbeddedChannel channel = new EmbeddedChannel();

    /** An endpoint that records the datagrams and the close that it receives. */
    private static final class Heard implements FlowEndpoint {

        private final List<String> heard = new ArrayList<>();

        @Override
        public void send(ByteBuf datagram) {
            heard.add(datagram.toString(StandardCharsets.UTF_8));
            datagram.release();
        }

        @Override
        public void onPeerClosed() {
            heard.add("(end)");
        }
    }

    private static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    }

    @Test
    void whatComesBeforeTheTaskWaitsForIt() {
        Heard client = new Heard();
        Heard task = new Heard();
        UdpFlow flow = new UdpFlow(channel.eventLoop(), new FlowLimiter(10, LONG), client,
                () -> client.heard.add("(refused)"));
        for (int i = 0; i < 20; i++) {
            flow.sendToTask(text("q" + i));
        }
        flow.attachTask(task);
        flow.sendToTask(text("last"));
        flow.send(text("a"));
        flow.onPeerClosed();
        flow.close();
        assertThat(task.heard).containsExactly("q0", "q1", "q2", "q3", "q4", "q5", "q6", "q7", "last", "(end)");
        assertThat(client.heard).containsExactly("a", "(refused)", "(end)");
    }

    @Test
    void whoeverIsSilentLongestMakesRoom() {
        FlowLimiter flows = new FlowLimiter(2, LONG);
        List<Heard> clients = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            clients.add(new Heard());
            UdpFlow flow = new UdpFlow(channel.eventLoop(), flows, clients.get(i), () -> {});
            flow.sendToTask(text("early"));
        }
        channel.runPendingTasks();
        assertThat(clients).extracting(client -> client.heard).containsExactly(List.of("(end)"), List.of(), List.of());
        flows.closeIdle();
        channel.runPendingTasks();
        assertThat(clients.get(1).heard).isEmpty();
    }

    @Test
    void whereNobodySaysAnythingItEnds() {
        FlowLimiter flows = new FlowLimiter(2, Duration.ZERO);
        Heard client = new Heard();
        assertThat(new UdpFlow(channel.eventLoop(), flows, client, () -> {})).isNotNull();
        flows.closeIdle();
        channel.runPendingTasks();
        assertThat(client.heard).containsExactly("(end)");
    }
}
