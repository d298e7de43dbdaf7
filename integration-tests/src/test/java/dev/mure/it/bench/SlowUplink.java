package dev.mure.it.bench;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Relays loopback ports, and limits what all their clients together send, like the uplink of a home. */
final class SlowUplink implements AutoCloseable {

    private static final int PACKET_BYTES = 16 << 10;
    /** Unused time that senders may catch up on, because a thread wakes late. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final int megabitsPerSecond;
    private final List<ServerSocket> listeners = new ArrayList<>();
    private long freeAtNanos = System.nanoTime();

    SlowUplink(int megabitsPerSecond) {
        this.megabitsPerSecond = megabitsPerSecond;
    }

    /** Returns a port that leads to the given one. */
    int relayTo(int port) throws IOException {
        ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        listeners.add(listener);
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                    Thread.startVirtualThread(() -> copy(client, server, true));
                    Thread.startVirtualThread(() -> copy(server, client, false));
                }
            } catch (IOException e) {
                // The link is closed.
            }
        });
        return listener.getLocalPort();
    }

    private void copy(Socket from, Socket to, boolean limited) {
        byte[] packet = new byte[PACKET_BYTES];
        try (from; to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            for (int count = in.read(packet); count >= 0; count = in.read(packet)) {
                LockSupport.parkNanos(limited ? reserve(count) : 0);
                to.getOutputStream().write(packet, 0, count);
            }
        } catch (IOException e) {
            // The other direction has closed the sockets.
        }
    }

    /** Returns the time until these bytes have passed the link. */
    private synchronized long reserve(int bytes) {
        long now = System.nanoTime();
        freeAtNanos = Math.max(freeAtNanos, now - BURST_NANOS) + bytes * 8_000L / megabitsPerSecond;
        return freeAtNanos - now;
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket listener : listeners) {
            listener.close();
        }
    }
}
