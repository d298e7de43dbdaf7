package dev.mure.agent.traffic;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** A UDP client that accepts responses only from the address that it sends to. */
final class UdpTestClient implements AutoCloseable {

    /** Not connected, because Java sends no empty datagrams on a connected socket. */
    private final DatagramSocket socket = new DatagramSocket();
    private final InetSocketAddress server;

    UdpTestClient(InetAddress address, int port) throws IOException {
        server = new InetSocketAddress(address, port);
    }

    /** Sends one datagram and returns the response; empty on timeout. */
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
