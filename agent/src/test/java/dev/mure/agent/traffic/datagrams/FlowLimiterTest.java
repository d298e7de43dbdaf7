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
    private static final class RecordingEndpoint implements FlowEndpoint {

        private final List<String> received = new ArrayList<>();

        @Override
        public void send(ByteBuf datagram) {
            received.add(datagram.toString(StandardCharsets.UTF_8));
            datagram.release();
        }

        @Override
        public void onPeerClosed() {
            received.add("(end)");
        }
    }

    private static ByteBuf buffer(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    }

    @Test
    void buffersDatagramsUntilTheTaskIsConnected() {
        RecordingEndpoint client = new RecordingEndpoint();
        RecordingEndpoint task = new RecordingEndpoint();
        UdpFlow flow = new UdpFlow(channel.eventLoop(), new FlowLimiter(10, LONG), client,
                () -> client.received.add("(refused)"));
        for (int i = 0; i < 20; i++) {
            flow.sendToTask(buffer("q" + i));
        }
        flow.attachTask(task);
        flow.sendToTask(buffer("last"));
        flow.send(buffer("a"));
        flow.onPeerClosed();
        flow.close();
        assertThat(task.received).containsExactly("q0", "q1", "q2", "q3", "q4", "q5", "q6", "q7", "last", "(end)");
        assertThat(client.received).containsExactly("a", "(refused)", "(end)");
    }

    @Test
    void evictsTheLongestIdleFlow() {
        FlowLimiter limiter = new FlowLimiter(2, LONG);
        List<RecordingEndpoint> clients = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            clients.add(new RecordingEndpoint());
            UdpFlow flow = new UdpFlow(channel.eventLoop(), limiter, clients.get(i), () -> {});
            flow.sendToTask(buffer("early"));
        }
        channel.runPendingTasks();
        assertThat(clients).extracting(client -> client.received).containsExactly(List.of("(end)"), List.of(),
                List.of());
        limiter.closeIdle();
        channel.runPendingTasks();
        assertThat(clients.get(1).received).isEmpty();
    }

    @Test
    void closesAnIdleFlow() {
        FlowLimiter limiter = new FlowLimiter(2, Duration.ZERO);
        RecordingEndpoint client = new RecordingEndpoint();
        assertThat(new UdpFlow(channel.eventLoop(), limiter, client, () -> {})).isNotNull();
        limiter.closeIdle();
        channel.runPendingTasks();
        assertThat(client.received).containsExactly("(end)");
    }
}
