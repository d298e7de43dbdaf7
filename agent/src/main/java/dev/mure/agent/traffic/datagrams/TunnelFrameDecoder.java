package dev.mure.agent.traffic.datagrams;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.mure.agent.traffic.connections.HalfClose;
import dev.mure.agent.traffic.connections.TunnelNotice;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import java.util.List;

/**
 * Decodes the tunnel protocol of {@code traffic.proto}: a protobuf message, then payload bytes as they arrive, then a
 * {@link HalfClose}, after which the next message starts. On a datagram tunnel, {@link Datagram}s follow the first
 * message.
 */
public final class TunnelFrameDecoder extends ByteToMessageDecoder {

    /** In place of a length. */
    static final int SHUTDOWN_NOTICE = -1;
    private static final int LENGTH_BYTES = 4;
    private static final int MAX_MESSAGE_BYTES = 4 << 10;

    private final Parser<? extends MessageLite> parser;
    private boolean expectingMessage = true;
    private boolean datagramMode;
    /** The bytes of the current frame that have not arrived yet. */
    private int remainingBytes;

    /**
     * @param parser the parser of the protobuf messages
     */
    public TunnelFrameDecoder(Parser<? extends MessageLite> parser) {
        this.parser = parser;
    }

    /** Expects a protobuf message next, because no payload follows the last message. */
    public void expectMessage() {
        expectingMessage = true;
    }

    /** Switches the connection to datagram frames permanently. */
    public void expectDatagrams() {
        datagramMode = true;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
            throws InvalidProtocolBufferException {
        if (remainingBytes > 0) {
            int length = Math.min(remainingBytes, in.readableBytes());
            remainingBytes -= length;
            out.add(in.readRetainedSlice(length));
        } else if (in.readableBytes() >= LENGTH_BYTES) {
            int length = in.getInt(in.readerIndex());
            if (length == SHUTDOWN_NOTICE && !datagramMode) {
                in.skipBytes(LENGTH_BYTES);
                out.add(TunnelNotice.SHUTDOWN);
                return;
            }
            if (length < 0 || (expectingMessage && length > MAX_MESSAGE_BYTES)
                    || (datagramMode && !Datagram.isValidLength(length))) {
                throw new CorruptedFrameException("a frame of " + length + " bytes");
            }
            if (datagramMode) {
                if (in.readableBytes() >= LENGTH_BYTES + length) {
                    in.skipBytes(LENGTH_BYTES);
                    out.add(Datagram.read(in, length));
                }
            } else if (!expectingMessage) {
                in.skipBytes(LENGTH_BYTES);
                remainingBytes = length;
                if (length == 0) {
                    expectingMessage = true;
                    out.add(HalfClose.END);
                }
            } else if (in.readableBytes() >= LENGTH_BYTES + length) {
                in.skipBytes(LENGTH_BYTES);
                expectingMessage = false;
                out.add(parser.parseFrom(in.readSlice(length).nioBuffer()));
            }
        }
    }
}
