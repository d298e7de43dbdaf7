package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/**
 * Allocates unused ports. They are below the ephemeral range, so that the port of a killed process is still free when
 * the process is restarted.
 */
@Internal
public final class FreePorts {

    private static final int MIN_PORT = 12_000;
    private static final int MAX_PORT = 30_000;
    private static final int MAX_ATTEMPTS = 1000;

    private static final Set<Integer> ALLOCATED = new HashSet<>();
    private static final Random RANDOM = new Random();

    private FreePorts() {}

    /** Returns a free port that has not been returned before. */
    public static synchronized int next() {
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            int port = RANDOM.nextInt(MIN_PORT, MAX_PORT);
            if (!ALLOCATED.contains(port) && isFree(port)) {
                ALLOCATED.add(port);
                return port;
            }
        }
        throw new LabFailure("no free port between " + MIN_PORT + " and " + MAX_PORT);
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
