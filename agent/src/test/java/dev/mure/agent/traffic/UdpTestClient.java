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
    Optional<String> request(String message, int timeoutMillis) throws IOException {
        socket.send(new DatagramPacket(message.getBytes(StandardCharsets.US_ASCII), message.length(), server));
        return receive(timeoutMillis);
    }

    Optional<String> receive(int timeoutMillis) throws IOException {
        DatagramPacket response =
                new DatagramPacket(new byte[UdpTestServer.MAX_DATAGRAM_SIZE], UdpTestServer.MAX_DATAGRAM_SIZE);
        socket.setSoTimeout(timeoutMillis);
        try {
            socket.receive(response);
        } catch (SocketTimeoutException e) {
            return Optional.empty();
        }
        if (!response.getSocketAddress().equals(server)) {
            throw new IllegalStateException(response.getSocketAddress() + " answers for " + server);
        }
        return Optional.of(new String(response.getData(), 0, response.getLength(), StandardCharsets.US_ASCII));
    }

    @Override
    public void close() {
        socket.close();
    }
}
