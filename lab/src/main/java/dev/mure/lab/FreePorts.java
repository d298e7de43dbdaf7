package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;

/**
 * Allocates unused ports. They are below the ephemeral range and the ports that agents give to plain processes, so that
 * the port of a killed process is still free when the process is restarted.
 *
 * <p>A port that nothing listens on may still belong to another lab or test run on this host. So each process takes its
 * ports from blocks that it has locked, by a {@link PortLock} on the block's first port.
 */
@Internal
public final class FreePorts {

    private static final int FIRST_PORT = 12_000;
    private static final int PORT_COUNT = 8_000;
    private static final int BLOCK_SIZE = 20;
    /** Older blocks are unlocked, so that a long test run leaves ports to others. */
    private static final int MAX_LOCKED_BLOCKS = 25;

    private static final Queue<PortLock> LOCKS = new ArrayDeque<>();
    private static int nextOffset = new Random().nextInt(PORT_COUNT / BLOCK_SIZE) * BLOCK_SIZE;

    private FreePorts() {}

    /** Returns a free port. It is returned again only after all others have had their turn. */
    public static synchronized int next() {
        for (int attempt = 0; attempt < PORT_COUNT; attempt++) {
            int port = FIRST_PORT + nextOffset;
            boolean startsBlock = nextOffset % BLOCK_SIZE == 0;
            int step = startsBlock && !lockBlock(port) ? BLOCK_SIZE : 1;
            nextOffset = (nextOffset + step) % PORT_COUNT;
            if (!startsBlock && isFree(port)) {
                return port;
            }
        }
        throw new LabFailure("no free port from " + FIRST_PORT + " to " + (FIRST_PORT + PORT_COUNT - 1));
    }

    /** Locks the preferred port, or any free one if that is locked or in use. */
    public static PortLock lockPreferring(int preferred) {
        for (int port = preferred;; port = next()) {
            Optional<PortLock> lock = isFree(port) ? PortLock.tryAcquire(port) : Optional.empty();
            if (lock.isPresent()) {
                return lock.get();
            }
        }
    }

    private static boolean lockBlock(int firstPort) {
        Optional<PortLock> lock = PortLock.tryAcquire(firstPort);
        lock.ifPresent(LOCKS::add);
        if (LOCKS.size() > MAX_LOCKED_BLOCKS) {
            LOCKS.remove().close();
        }
        return lock.isPresent();
    }

    /**
     * Returns true if a server can listen on this loopback port. Binds without listening: a process that another
     * thread is starting holds a copy of every open socket for a moment, and the copy of a listening socket would keep
     * the port in use after this method has returned.
     */
    public static boolean isFree(int port) {
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
