package dev.mure.agent.dns;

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

/** A mock of the host's name server. Responds with the query's id, a fixed response code and a fixed payload. */
final class MockDnsServer implements AutoCloseable {

    private static final int SILENT = -1;

    private final ServerSocket tcp = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final DatagramSocket udp = new DatagramSocket(address());
    private final int code;
    private final String words;
    final Queue<byte[]> heard = new ConcurrentLinkedQueue<>();

    MockDnsServer(int code, String words) throws IOException {
        this.code = code;
        this.words = words;
        Thread.ofVirtual().name("mock-udp").start(this::answerUdp);
        Thread.ofVirtual().name("mock-tcp").start(this::answerTcp);
    }

    static MockDnsServer silent() throws IOException {
        return new MockDnsServer(SILENT, "");
    }

    InetSocketAddress address() {
        return new InetSocketAddress(tcp.getInetAddress(), tcp.getLocalPort());
    }

    byte[] answer(byte[] question) {
        byte[] answer = Arrays.copyOf(question, 12 + words.length());
        answer[2] = (byte) 0x81;
        answer[3] = (byte) code;
        for (int i = 0; i < words.length(); i++) {
            answer[12 + i] = (byte) words.charAt(i);
        }
        return answer;
    }

    private void answerUdp() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[65_535], 65_535);
                udp.receive(packet);
                byte[] question = Arrays.copyOf(packet.getData(), packet.getLength());
                heard.add(question);
                if (code != SILENT) {
                    byte[] answer = answer(question);
                    udp.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
                }
            }
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    private void answerTcp() {
        try {
            while (true) {
                try (Socket client = tcp.accept()) {
                    DataInputStream in = new DataInputStream(client.getInputStream());
                    byte[] question = in.readNBytes(in.readUnsignedShort());
                    heard.add(question);
                    byte[] answer = answer(question);
                    DataOutputStream out = new DataOutputStream(client.getOutputStream());
                    out.writeShort(answer.length);
                    out.write(answer);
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
