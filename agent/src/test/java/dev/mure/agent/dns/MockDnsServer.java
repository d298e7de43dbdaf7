package dev.mure.agent.dns;

import dev.mure.lab.FreePorts;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A mock of the host's name server. Repeats the query with a fixed response code and a fixed payload. */
final class MockDnsServer implements AutoCloseable {

    private static final int SILENT = -1;

    private final ServerSocket tcp = new ServerSocket(FreePorts.next(), 50, InetAddress.getLoopbackAddress());
    private final DatagramSocket udp = new DatagramSocket(address());
    private final int responseCode;
    private final String payload;
    final Queue<byte[]> received = new ConcurrentLinkedQueue<>();

    MockDnsServer(int responseCode, String payload) throws IOException {
        this.responseCode = responseCode;
        this.payload = payload;
        Thread.ofVirtual().name("mock-udp").start(this::serveUdp);
        Thread.ofVirtual().name("mock-tcp").start(this::serveTcp);
    }

    static MockDnsServer silent() throws IOException {
        return new MockDnsServer(SILENT, "");
    }

    InetSocketAddress address() {
        return new InetSocketAddress(tcp.getInetAddress(), tcp.getLocalPort());
    }

    byte[] responseTo(byte[] query) {
        byte[] response = Arrays.copyOf(query, query.length + payload.length());
        response[2] = (byte) 0x81;
        response[3] = (byte) responseCode;
        for (int i = 0; i < payload.length(); i++) {
            response[query.length + i] = (byte) payload.charAt(i);
        }
        return response;
    }

    private void serveUdp() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[65_535], 65_535);
                udp.receive(packet);
                byte[] query = Arrays.copyOf(packet.getData(), packet.getLength());
                received.add(query);
                if (responseCode != SILENT) {
                    byte[] response = responseTo(query);
                    udp.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
                }
            }
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    private void serveTcp() {
        try {
            while (true) {
                try (Socket client = tcp.accept()) {
                    DataInputStream in = new DataInputStream(client.getInputStream());
                    byte[] query = in.readNBytes(in.readUnsignedShort());
                    received.add(query);
                    byte[] response = responseTo(query);
                    DataOutputStream out = new DataOutputStream(client.getOutputStream());
                    out.writeShort(response.length);
                    out.write(response);
                }
            }
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    @Override
    public void close() throws IOException {
        tcp.close();
        udp.close();
    }
}
