package dev.mure.agent.runtime.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates ports for tasks to listen on. Ports are allocated sequentially, so that a port that its task has not bound
 * yet is not allocated again, and from outside the kernel's ephemeral range. The starting point is random, so that
 * agents on one host start at different ports.
 */
final class PortAllocator {

    private static final int FIRST = 20_000;
    private static final int COUNT = 10_000;

    private final AtomicInteger next = new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

    /** Returns the next unused port. */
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
