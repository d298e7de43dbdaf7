package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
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

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
