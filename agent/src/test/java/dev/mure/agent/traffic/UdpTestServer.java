package dev.mure.agent.traffic;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A UDP server that responds to each datagram with its name and the request. Echoes a long request without the name,
 * and responds to "nothing" with an empty datagram.
 */
final class UdpTestServer implements AutoCloseable {

    static final int MAX_DATAGRAM_SIZE = 65_507;

    private final DatagramSocket socket =
            new DatagramSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    private final Set<SocketAddress> clients = ConcurrentHashMap.newKeySet();

    UdpTestServer(String name) throws IOException {
        Thread.ofPlatform().daemon().name("datagrams-" + name).start(() -> {
            byte[] buffer = new byte[MAX_DATAGRAM_SIZE];
            while (!socket.isClosed()) {
                try {
                    DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                    socket.receive(packet);
                    clients.add(packet.getSocketAddress());
                    String request = new String(buffer, 0, packet.getLength(), StandardCharsets.US_ASCII);
                    String response = request.length() > 100 || request.equals("nothing")
                            ? request.replace("nothing", "")
                            : name + ": " + request;
                    socket.send(new DatagramPacket(response.getBytes(StandardCharsets.US_ASCII), response.length(),
                            packet.getSocketAddress()));
                } catch (IOException e) {
                    return; // The socket was closed.
                }
            }
        });
    }

    InetSocketAddress address() {
        return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    /** Returns the number of distinct client addresses seen. */
    int clientCount() {
        return clients.size();
    }

    @Override
    public void close() {
        socket.close();
    }
}
