package dev.mure.agent.runtime.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds ports for tasks to listen on. They come one after the other, so that one which its task does not use yet is not given again, and from
 * a range of which the kernel takes none for outgoing connections. Agents of one machine begin at different places.
 */
final class PortAllocator {

    private static final int FIRST = 20_000;
    private static final int COUNT = 10_000;

    private final AtomicInteger next = new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

    /** The next one that nobody listens on. */
    int next() {
        for (int tries = 0; tries < COUNT; tries++) {
            int port = FIRST + Math.floorMod(next.getAndIncrement(), COUNT);
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free port from " + FIRST + " to " + (FIRST + COUNT - 1));
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = new ServerSocket(port); DatagramSocket _ = new DatagramSocket(port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
