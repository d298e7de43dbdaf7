package dev.mure.agent.traffic;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Hears answers only from where it asks. */
final class UdpTestClient implements AutoCloseable {

    /** Not connected: from there Java sends no empty datagrams. */
    private final DatagramSocket socket = new DatagramSocket();
    private final InetSocketAddress server;

    UdpTestClient(InetAddress address, int port) throws IOException {
        server = new InetSocketAddress(address, port);
    }

    /** Says something once; empty if there is no answer in time. */
    Optional<String> ask(String question, int millis) throws IOException {
        socket.send(new DatagramPacket(question.getBytes(StandardCharsets.US_ASCII), question.length(), server));
        return hear(millis);
    }

    Optional<String> hear(int millis) throws IOException {
        DatagramPacket answer = new DatagramPacket(new byte[UdpTestServer.LARGEST], UdpTestServer.LARGEST);
        socket.setSoTimeout(millis);
        try {
            socket.receive(answer);
        } catch (SocketTimeoutException e) {
            return Optional.empty();
        }
        if (!answer.getSocketAddress().equals(server)) {
            throw new IllegalStateException(answer.getSocketAddress() + " answers for " + server);
        }
        return Optional.of(new String(answer.getData(), 0, answer.getLength(), StandardCharsets.US_ASCII));
    }

    @Override
    public void close() {
        socket.close();
    }
}
