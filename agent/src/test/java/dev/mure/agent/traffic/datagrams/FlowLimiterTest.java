package dev.mure.agent.traffic.datagrams;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.TunnelResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        for (int i = 0; i < 3; i++) {
            flow.sendToTask(buffer("q" + i));
        }
        flow.attachTask(task);
        flow.sendToTask(buffer("last"));
        flow.send(buffer("a"));
        flow.onPeerClosed();
        flow.close();
        assertThat(task.received).containsExactly("q0", "q1", "q2", "last", "(end)");
        assertThat(client.received).containsExactly("a", "(refused)", "(end)");
    }

    /** Each datagram counts 128 bytes more than its payload. */
    @ParameterizedTest
    @CsvSource({"0, 2048", "896, 256", "65000, 4"})
    void limitsTheBytesThatAFlowBuffers(int size, int buffered) {
        assertThat(countDelivered(waitingFlow(new FlowLimiter(10, LONG), 3_000, size))).isEqualTo(buffered);
    }

    @Test
    void burstsLeaveRoomForTheFirstDatagramsOfOtherFlows() {
        FlowLimiter limiter = new FlowLimiter(1_000, LONG);
        List<UdpFlow> bursts = Stream.generate(() -> waitingFlow(limiter, 256, 896)).limit(100).toList();

        assertThat(countDelivered(waitingFlow(limiter, 256, 896))).isEqualTo(16);

        bursts.forEach(UdpFlow::close);
        assertThat(countDelivered(waitingFlow(limiter, 256, 896))).isEqualTo(256);
    }

    @Test
    void aTunnelThatCannotSendYetQueuesWholeBurstsUpToALimit() {
        FlowLimiter limiter = new FlowLimiter(100, LONG);
        EmbeddedChannel tunnel = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
        }, new TunnelFrameDecoder(TunnelResponse.parser()), new TunnelFrameEncoder());
        Datagram.prepareTunnel(tunnel);

        waitingFlow(limiter, 256, 896).attachTask(new RemoteFlowEndpoint(tunnel, 0, () -> {}));
        assertThat(tunnel.isWritable()).isTrue();

        for (int flow = 1; flow < 20; flow++) {
            waitingFlow(limiter, 256, 896).attachTask(new RemoteFlowEndpoint(tunnel, flow, () -> {}));
        }
        assertThat(tunnel.bytesBeforeWritable()).isBetween(1L, 1L << 20);
        tunnel.finishAndReleaseAll();
    }

    private UdpFlow waitingFlow(FlowLimiter limiter, int datagrams, int size) {
        UdpFlow flow = new UdpFlow(channel.eventLoop(), limiter, new RecordingEndpoint(), () -> {});
        byte[] payload = new byte[size];
        for (int i = 0; i < datagrams; i++) {
            flow.sendToTask(Unpooled.wrappedBuffer(payload));
        }
        return flow;
    }

    private static int countDelivered(UdpFlow flow) {
        RecordingEndpoint task = new RecordingEndpoint();
        flow.attachTask(task);
        return task.received.size();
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
