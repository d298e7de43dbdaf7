package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.util.Optional;

/**
 * Keeps the other labs and test runs on this host away from a TCP port, even while nothing listens on it. The lock is
 * the UDP port with the same number, so it ends with its process.
 */
@Internal
public final class PortLock implements AutoCloseable {

    private final DatagramSocket socket;

    private PortLock(DatagramSocket socket) {
        this.socket = socket;
    }

    static Optional<PortLock> tryAcquire(int port) {
        try {
            return Optional.of(new PortLock(new DatagramSocket(port, InetAddress.getLoopbackAddress())));
        } catch (SocketException e) {
            return Optional.empty();
        }
    }

    public int port() {
        return socket.getLocalPort();
    }

    @Override
    public void close() {
        socket.close();
    }
}
