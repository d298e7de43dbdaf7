package dev.mure.it.traffic;

import dev.mure.agent.network.NetworkNamespace;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.SystemCommand;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryEncoder;
import io.netty.handler.codec.dns.DatagramDnsResponseDecoder;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsPtrRecord;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Queries the engine's name server from inside a task's container, as HAProxy does: over UDP only, with EDNS.
 *
 * @param pid a process of the container
 */
record TaskResolver(long pid) {

    private static final InetSocketAddress ENGINE = new InetSocketAddress("127.0.0.11", 53);
    private static final int UDP_BYTES = 8_192;
    /** An engine waits 4 s for a silent server, so a query that met a dead node fails. */
    private static final int TIMEOUT_MILLIS = 3_900;

    /** Uses the service's only task on that engine. */
    static TaskResolver of(DockerEngine engine, String service) {
        return new TaskResolver(Long.parseLong(SystemCommand.run(List.of("sh", "-c",
                "docker -H $0 inspect -f '{{.State.Pid}}' $(docker -H $0 ps -q -f name=$1)",
                "unix://" + engine.socket(), service)).strip()));
    }

    /** Returns the name's addresses, or the response code if it has none. */
    List<String> addresses(String name) throws IOException {
        return query(name, DnsRecordType.A);
    }

    String nameOf(String address) throws IOException {
        String reversed = String.join(".", List.of(address.split("\\.", -1)).reversed());
        return query(reversed + ".in-addr.arpa", DnsRecordType.PTR).getFirst();
    }

    private List<String> query(String name, DnsRecordType type) throws IOException {
        EmbeddedChannel codec = new EmbeddedChannel(new DatagramDnsQueryEncoder(), new DatagramDnsResponseDecoder());
        codec.writeOutbound(new DatagramDnsQuery(null, ENGINE, 1).setRecursionDesired(true)
                .setRecord(DnsSection.QUESTION, new DefaultDnsQuestion(name, type))
                .setRecord(DnsSection.ADDITIONAL,
                        new DefaultDnsRawRecord("", DnsRecordType.OPT, UDP_BYTES, 0, Unpooled.EMPTY_BUFFER)));
        codec.writeInbound(exchange(codec.readOutbound()));
        DnsResponse response = codec.readInbound();
        try {
            int count = response.count(DnsSection.ANSWER);
            return count == 0
                    ? List.of(response.code().toString())
                    : IntStream.range(0, count).mapToObj(i -> text(response.recordAt(DnsSection.ANSWER, i))).toList();
        } finally {
            response.release();
        }
    }

    private DatagramPacket exchange(DatagramPacket query) throws IOException {
        try (NetworkNamespace namespace = NetworkNamespace.ofProcess(pid);
                DatagramChannel channel = namespace.openSocket(DatagramChannel::open)) {
            channel.send(query.content().nioBuffer(), ENGINE);
            var packet = new java.net.DatagramPacket(new byte[UDP_BYTES], UDP_BYTES);
            channel.socket().setSoTimeout(TIMEOUT_MILLIS);
            channel.socket().receive(packet);
            return new DatagramPacket(Unpooled.wrappedBuffer(packet.getData(), 0, packet.getLength()), ENGINE, ENGINE);
        } finally {
            query.release();
        }
    }

    private static String text(DnsRecord record) {
        return record instanceof DnsPtrRecord host
                ? host.hostname()
                : NetUtil.bytesToIpAddress(ByteBufUtil.getBytes(((DnsRawRecord) record).content()));
    }
}
