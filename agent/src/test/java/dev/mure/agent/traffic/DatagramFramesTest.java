package dev.mure.agent.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.agent.traffic.datagrams.Datagram;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.agent.traffic.datagrams.TunnelFrameEncoder;
import dev.mure.v1.TunnelResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the framing of datagrams on a tunnel connection between agents. */
class DatagramFramesTest {

    private final EmbeddedChannel writer = new EmbeddedChannel(new TunnelFrameEncoder());
    private final TunnelFrameDecoder decoder = new TunnelFrameDecoder(TunnelResponse.parser());
    private final EmbeddedChannel reader = new EmbeddedChannel(decoder);

    @BeforeEach
    void expectDatagrams() {
        decoder.expectDatagrams();
    }

    @Test
    void reassemblesFramesThatArriveByteByByte() {
        for (String text : List.of("one", "", "three")) {
            writer.writeOutbound(new Datagram(7, Unpooled.copiedBuffer(text, StandardCharsets.UTF_8)));
        }
        for (ByteBuf encoded = writer.readOutbound(); encoded != null; encoded = writer.readOutbound()) {
            while (encoded.isReadable()) {
                reader.writeInbound(encoded.readBytes(1));
            }
            encoded.release();
        }
        List<String> received = new ArrayList<>();
        for (Datagram datagram = reader.readInbound(); datagram != null; datagram = reader.readInbound()) {
            received.add(datagram.flow() + ":" + datagram.content().toString(StandardCharsets.UTF_8));
            datagram.content().release();
        }
        assertThat(received).containsExactly("7:one", "7:", "7:three");
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 3, 65_540, Integer.MAX_VALUE})
    void rejectsAnInvalidFrameLength(int length) {
        assertThatExceptionOfType(DecoderException.class)
                .isThrownBy(() -> reader.writeInbound(Unpooled.buffer().writeInt(length).writeInt(1)))
                .withMessageContaining("a frame of " + length + " bytes");
    }
}
