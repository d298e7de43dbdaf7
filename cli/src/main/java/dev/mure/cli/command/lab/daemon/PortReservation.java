package dev.mure.cli.command.lab.daemon;

import dev.mure.lab.FreePorts;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.util.Optional;

/**
 * A TCP port that is reserved for one lab of this host. Agents listen only while a domain exists, so a free port may
 * still belong to another lab. Each lab therefore holds the UDP port with the same number as a lock.
 */
final class PortReservation implements AutoCloseable {

    private final DatagramSocket lock;

    private PortReservation(DatagramSocket lock) {
        this.lock = lock;
    }

    /** Reserves the preferred port, or any free one if that is taken. */
    static PortReservation preferring(int preferred) {
        Optional<PortReservation> reservation = tryReserve(preferred);
        while (reservation.isEmpty()) {
            reservation = tryReserve(FreePorts.next());
        }
        return reservation.get();
    }

    private static Optional<PortReservation> tryReserve(int port) {
        if (!FreePorts.isFree(port)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new PortReservation(new DatagramSocket(port, InetAddress.getLoopbackAddress())));
        } catch (SocketException e) {
            return Optional.empty();
        }
    }

    int port() {
        return lock.getLocalPort();
    }

    @Override
    public void close() {
        lock.close();
    }
}
