package dev.mure.it.traffic;

import dev.mure.agent.network.NetworkNamespace;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A mock of a recursive name server, which is never authoritative. Names that start with {@code public} exist, those
 * with {@code broken} fail, and all others are unknown.
 */
final class OutsideResolver implements AutoCloseable {

    static final String PUBLIC_ADDRESS = "192.0.2.80";

    private static final int HEADER_BYTES = 12;
    private static final int RECURSIVE_RESPONSE = 0x8180;

    private final DatagramChannel channel;
    private final Set<String> clients = ConcurrentHashMap.newKeySet();

    /** Listens on the host of a process, which must have a network namespace of its own. */
    OutsideResolver(long pid, String address) throws IOException {
        try (NetworkNamespace host = NetworkNamespace.ofProcess(pid)) {
            channel = host.openSocket(DatagramChannel::open).bind(new InetSocketAddress(address, 53));
        }
        Thread.ofVirtual().name("outside-resolver").start(this::serve);
    }

    /** Returns the addresses from which queries have come. */
    Set<String> clients() {
        return Set.copyOf(clients);
    }

    private void serve() {
        try {
            while (true) {
                ByteBuffer query = ByteBuffer.allocate(512);
                InetSocketAddress client = (InetSocketAddress) channel.receive(query);
                clients.add(client.getAddress().getHostAddress());
                channel.send(respond(Unpooled.wrappedBuffer(query.flip())).nioBuffer(), client);
            }
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    private static ByteBuf respond(ByteBuf query) {
        String name = DefaultDnsRecordDecoder.decodeName(query.skipBytes(HEADER_BYTES));
        ByteBuf response = Unpooled.buffer().writeBytes(query, 0, query.readerIndex() + 4).setZero(6, 6);
        if (!name.startsWith("public")) {
            DnsResponseCode code = name.startsWith("broken") ? DnsResponseCode.SERVFAIL : DnsResponseCode.NXDOMAIN;
            return response.setShort(2, RECURSIVE_RESPONSE | code.intValue());
        }
        return response.setShort(2, RECURSIVE_RESPONSE).setShort(6, 1).writeShort(0xC000 | HEADER_BYTES)
                .writeShort(DnsRecordType.A.intValue()).writeShort(DnsRecord.CLASS_IN).writeInt(0).writeShort(4)
                .writeBytes(InetAddress.ofLiteral(PUBLIC_ADDRESS).getAddress());
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
