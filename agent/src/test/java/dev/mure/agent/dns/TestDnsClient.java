package dev.mure.agent.dns;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryEncoder;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DatagramDnsResponseDecoder;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DnsPtrRecord;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsSection;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A DNS client that sends queries from a given source address. Uses Netty to encode and decode messages. */
final class TestDnsClient implements AutoCloseable {

    private static final InetSocketAddress ANY = InetSocketAddress.createUnresolved("any", 1);
    private static final AtomicInteger NEXT_ID = new AtomicInteger();
    private static final int TIMEOUT_MILLIS = 30_000;

    private final InetSocketAddress server;
    private final InetAddress localAddress;
    private final DatagramSocket socket;

    TestDnsClient(String localAddress, InetSocketAddress server) throws IOException {
        this.server = server;
        this.localAddress = InetAddress.ofLiteral(localAddress);
        socket = new DatagramSocket(new InetSocketAddress(this.localAddress, 0));
        socket.setSoTimeout(TIMEOUT_MILLIS);
    }

    static byte[] encodeQuery(String name, DnsRecordType type, DnsRecord... additional) {
        EmbeddedChannel encoder = new EmbeddedChannel(new DatagramDnsQueryEncoder());
        DatagramDnsQuery query = new DatagramDnsQuery(ANY, ANY, NEXT_ID.incrementAndGet() & 0xFFFF)
                .setRecursionDesired(true).setRecord(DnsSection.QUESTION, new DefaultDnsQuestion(name, type));
        Arrays.stream(additional).forEach(record -> query.addRecord(DnsSection.ADDITIONAL, record));
        encoder.writeOutbound(query);
        io.netty.channel.socket.DatagramPacket packet = encoder.readOutbound();
        try {
            return ByteBufUtil.getBytes(packet.content());
        } finally {
            packet.release();
        }
    }

    /** Decodes a response, which the caller must release. */
    static DatagramDnsResponse decode(byte[] response) {
        EmbeddedChannel decoder = new EmbeddedChannel(new DatagramDnsResponseDecoder());
        decoder.writeInbound(
                new io.netty.channel.socket.DatagramPacket(Unpooled.wrappedBuffer(response), ANY, ANY));
        return decoder.readInbound();
    }

    /** Returns a response's answer records as strings, or its response code if there are none. */
    static List<String> records(byte[] response) throws UnknownHostException {
        DatagramDnsResponse decoded = decode(response);
        List<String> records = new ArrayList<>();
        for (int i = 0; i < decoded.count(DnsSection.ANSWER); i++) {
            DnsRecord record = decoded.recordAt(DnsSection.ANSWER, i);
            records.add(record.name() + " " + record.timeToLive() + " " + (record instanceof DnsPtrRecord host
                    ? host.hostname()
                    : InetAddress.getByAddress(ByteBufUtil.getBytes(((DnsRawRecord) record).content()))
                            .getHostAddress()));
        }
        decoded.release();
        return records.isEmpty() ? List.of(decoded.code().toString()) : records;
    }

    void send(byte[] query) throws IOException {
        socket.send(new DatagramPacket(query, query.length, server));
    }

    byte[] receive() throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[65_535], 65_535);
        socket.receive(packet);
        return Arrays.copyOf(packet.getData(), packet.getLength());
    }

    /** True if a response has arrived. */
    boolean hasResponse() throws IOException {
        socket.setSoTimeout(1);
        try {
            return receive().length > 0;
        } catch (SocketTimeoutException e) {
            return false;
        } finally {
            socket.setSoTimeout(TIMEOUT_MILLIS);
        }
    }

    /** Sends a query and returns its response, skipping late responses to earlier queries. */
    byte[] query(byte[] query) throws IOException {
        send(query);
        while (true) {
            byte[] response = receive();
            if (response[0] == query[0] && response[1] == query[1]) {
                return response;
            }
        }
    }

    List<String> query(String name, DnsRecordType type) throws IOException {
        return records(query(encodeQuery(name, type)));
    }

    /** Sends all messages over one connection, and returns the first response. */
    byte[] queryOverTcp(byte[]... messages) throws IOException {
        try (Socket connection = new Socket(server.getAddress(), server.getPort(), localAddress, 0)) {
            connection.setSoTimeout(TIMEOUT_MILLIS);
            DataOutputStream out = new DataOutputStream(connection.getOutputStream());
            for (byte[] message : messages) {
                out.writeShort(message.length);
                out.write(message);
            }
            DataInputStream in = new DataInputStream(connection.getInputStream());
            return in.readNBytes(in.readUnsignedShort());
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
