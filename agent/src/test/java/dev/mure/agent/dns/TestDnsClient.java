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
    private static final int TIMEOUT = 30_000;

    private final InetSocketAddress server;
    private final InetAddress own;
    private final DatagramSocket socket;

    TestDnsClient(String own, InetSocketAddress server) throws IOException {
        this.server = server;
        this.own = InetAddress.ofLiteral(own);
        socket = new DatagramSocket(new InetSocketAddress(this.own, 0));
        socket.setSoTimeout(TIMEOUT);
    }

    static byte[] question(String name, DnsRecordType type) {
        EmbeddedChannel encoder = new EmbeddedChannel(new DatagramDnsQueryEncoder());
        encoder.writeOutbound(
                new DatagramDnsQuery(ANY, ANY, NEXT_ID.incrementAndGet() & 0xFFFF).setRecursionDesired(true)
                        .setRecord(DnsSection.QUESTION, new DefaultDnsQuestion(name, type)));
        io.netty.channel.socket.DatagramPacket packet = encoder.readOutbound();
        try {
            return ByteBufUtil.getBytes(packet.content());
        } finally {
            packet.release();
        }
    }

    /** Decodes a response, which the caller must release. */
    static DatagramDnsResponse read(byte[] response) {
        EmbeddedChannel decoder = new EmbeddedChannel(new DatagramDnsResponseDecoder());
        decoder.writeInbound(
                new io.netty.channel.socket.DatagramPacket(Unpooled.wrappedBuffer(response), ANY, ANY));
        return decoder.readInbound();
    }

    /** Returns a response's answer records as strings, or its response code if there are none. */
    static List<String> records(byte[] response) throws UnknownHostException {
        DatagramDnsResponse read = read(response);
        List<String> records = new ArrayList<>();
        for (int i = 0; i < read.count(DnsSection.ANSWER); i++) {
            DnsRecord record = read.recordAt(DnsSection.ANSWER, i);
            records.add(record.name() + " " + record.timeToLive() + " " + (record instanceof DnsPtrRecord host
                    ? host.hostname()
                    : InetAddress.getByAddress(ByteBufUtil.getBytes(((DnsRawRecord) record).content()))
                            .getHostAddress()));
        }
        read.release();
        return records.isEmpty() ? List.of(read.code().toString()) : records;
    }

    void send(byte[] question) throws IOException {
        socket.send(new DatagramPacket(question, question.length, server));
    }

    byte[] receive() throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[65_535], 65_535);
        socket.receive(packet);
        return Arrays.copyOf(packet.getData(), packet.getLength());
    }

    /** True if a response has arrived. */
    boolean hasHeard() throws IOException {
        socket.setSoTimeout(1);
        try {
            return receive().length > 0;
        } catch (SocketTimeoutException e) {
            return false;
        } finally {
            socket.setSoTimeout(TIMEOUT);
        }
    }

    /** Sends a query and returns its response, skipping late responses to earlier queries. */
    byte[] ask(byte[] question) throws IOException {
        send(question);
        while (true) {
            byte[] answer = receive();
            if (answer[0] == question[0] && answer[1] == question[1]) {
                return answer;
            }
        }
    }

    List<String> ask(String name, DnsRecordType type) throws IOException {
        return records(ask(question(name, type)));
    }

    /** Sends all messages over one connection, and returns the first response. */
    byte[] askOverTcp(byte[]... messages) throws IOException {
        try (Socket connection = new Socket(server.getAddress(), server.getPort(), own, 0)) {
            connection.setSoTimeout(TIMEOUT);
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
