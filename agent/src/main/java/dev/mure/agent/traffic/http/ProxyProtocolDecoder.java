package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the client's address from the PROXY protocol header, in version 1 or 2, with which a trusted proxy may start a
 * connection. The header is optional, so that the nodes and the proxy can be switched one after the other.
 */
final class ProxyProtocolDecoder extends ByteToMessageDecoder {
    private static final ByteBuf V1_SIGNATURE = constant("PROXY ");
    private static final int V1_MAX_BYTES = 107;
    private static final Pattern V1_TCP = Pattern.compile("PROXY TCP[46] (\\S+) \\S+ [0-9]{1,5} [0-9]{1,5}\r\n");

    private static final ByteBuf V2_SIGNATURE = constant("\r\n\r\n\0\r\nQUIT\n");
    private static final int V2_FIXED_BYTES = 16;
    /** The proxy's own connection, such as a health check. */
    private static final int V2_LOCAL = 0x20;
    private static final int V2_PROXY = 0x21;
    private static final int V2_TCP_IPV4 = 0x11;
    private static final int V2_TCP_IPV6 = 0x21;

    private final InboundConnection connection;

    ProxyProtocolDecoder(InboundConnection connection) {
        this.connection = connection;
    }

    private static ByteBuf constant(String text) {
        return Unpooled.wrappedBuffer(text.getBytes(US_ASCII)).asReadOnly();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws UnknownHostException {
        boolean done = true;
        if (mayStartWith(in, V1_SIGNATURE)) {
            done = readVersion1(in);
        } else if (mayStartWith(in, V2_SIGNATURE)) {
            done = readVersion2(in);
        }
        if (done) {
            context.pipeline().remove(this);
        }
    }

    private static boolean mayStartWith(ByteBuf in, ByteBuf signature) {
        return ByteBufUtil.equals(in, in.readerIndex(), signature, 0,
                Math.min(in.readableBytes(), signature.readableBytes()));
    }

    /** Returns false if the header is incomplete. */
    private boolean readVersion1(ByteBuf in) {
        int end = in.bytesBefore(Math.min(in.readableBytes(), V1_MAX_BYTES), (byte) '\n');
        if (end < 0) {
            require(in.readableBytes() < V1_MAX_BYTES, in);
            return false;
        }
        String line = in.readCharSequence(end + 1, US_ASCII).toString();
        if (!line.startsWith("PROXY UNKNOWN")) {
            Matcher tcp = V1_TCP.matcher(line);
            InetAddress source = tcp.matches() ? NetUtil.createInetAddressFromIpAddressString(tcp.group(1)) : null;
            require(source != null, in);
            connection.setPeer(Objects.requireNonNull(source));
        }
        return true;
    }

    /** Returns false if the header is incomplete. Skips its extensions. */
    private boolean readVersion2(ByteBuf in) throws UnknownHostException {
        if (in.readableBytes() < V2_FIXED_BYTES || in.readableBytes() < V2_FIXED_BYTES
                + in.getUnsignedShort(in.readerIndex() + V2_FIXED_BYTES - Short.BYTES)) {
            return false;
        }
        int command = in.skipBytes(V2_SIGNATURE.readableBytes()).readUnsignedByte();
        int family = in.readUnsignedByte();
        ByteBuf addresses = in.readSlice(in.readUnsignedShort());
        require(command == V2_LOCAL || command == V2_PROXY, in);
        if (command == V2_PROXY && (family == V2_TCP_IPV4 || family == V2_TCP_IPV6)) {
            byte[] source = new byte[family == V2_TCP_IPV4 ? 4 : 16];
            require(addresses.readableBytes() >= 2 * (source.length + Short.BYTES), in);
            addresses.readBytes(source);
            connection.setPeer(InetAddress.getByAddress(source));
        }
        return true;
    }

    private static void require(boolean valid, ByteBuf in) {
        if (!valid) {
            in.skipBytes(in.readableBytes());
            throw new CorruptedFrameException("malformed PROXY protocol header");
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.logFailure(cause);
        connection.reset();
    }
}
