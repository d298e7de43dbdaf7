package dev.mure.agent.runtime.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates ports for tasks to listen on. Ports are allocated sequentially, so that a port that its task has not bound
 * yet is not allocated again, and from outside the kernel's ephemeral range. The starting point is random, so that
 * agents on one host start at different ports.
 */
final class PortAllocator {

    private static final int FIRST_PORT = 20_000;
    private static final int PORT_COUNT = 10_000;

    private final AtomicInteger nextOffset = new AtomicInteger(ThreadLocalRandom.current().nextInt(PORT_COUNT));

    /** Returns the next unused port. */
    int next() {
        for (int attempt = 0; attempt < PORT_COUNT; attempt++) {
            int port = FIRST_PORT + Math.floorMod(nextOffset.getAndIncrement(), PORT_COUNT);
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free port from " + FIRST_PORT + " to " + (FIRST_PORT + PORT_COUNT - 1));
    }

    /**
     * Binds without listening. A process that another thread is starting holds a copy of every open socket for a
     * moment, and the copy of a listening socket would keep the task from binding the port.
     */
    private static boolean isFree(int port) {
        try (Socket tcp = new Socket(); DatagramSocket _ = new DatagramSocket(port)) {
            tcp.setReuseAddress(true);
            tcp.bind(new InetSocketAddress(port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
