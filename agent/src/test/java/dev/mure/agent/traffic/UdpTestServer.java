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

    static final int LARGEST = 65_507;

    private final DatagramSocket socket =
            new DatagramSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    private final Set<SocketAddress> clients = ConcurrentHashMap.newKeySet();

    UdpTestServer(String name) throws IOException {
        Thread.ofPlatform().daemon().name("datagrams-" + name).start(() -> {
            byte[] buffer = new byte[LARGEST];
            while (!socket.isClosed()) {
                try {
                    DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                    socket.receive(packet);
                    clients.add(packet.getSocketAddress());
                    String said = new String(buffer, 0, packet.getLength(), StandardCharsets.US_ASCII);
                    String answer = said.length() > 100 || said.equals("nothing")
                            ? said.replace("nothing", "")
                            : name + ": " + said;
                    socket.send(new DatagramPacket(answer.getBytes(StandardCharsets.US_ASCII), answer.length(),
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
    int clients() {
        return clients.size();
    }

    @Override
    public void close() {
        socket.close();
    }
}
