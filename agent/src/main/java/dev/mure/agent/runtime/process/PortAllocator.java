package dev.mure.agent.runtime.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates ports for tasks to listen on, from outside the kernel's ephemeral range. Ports are allocated in turn, so
 * that a late connection to an ended task does not reach another one.
 *
 * <p>A task binds its port long after it was prepared, and until then the port looks free to every agent on the host.
 * So tasks get only even ports, and the agent holds the next higher one for UDP as a lock. It cannot hold the port
 * itself, which the task may need for TCP and UDP.
 */
final class PortAllocator implements AutoCloseable {

    private static final int FIRST_PORT = 20_000;
    private static final int PAIR_COUNT = 5_000;

    private final Map<String, List<DatagramSocket>> locksByTask = new HashMap<>();
    private int nextPair;

    PortAllocator() {
        this(ThreadLocalRandom.current().nextInt(PAIR_COUNT));
    }

    PortAllocator(int firstPair) {
        this.nextPair = firstPair;
    }

    /** Returns an unused port, which stays locked until the task is released. */
    synchronized int allocate(String taskId) {
        for (int attempt = 0; attempt < PAIR_COUNT; attempt++) {
            int port = FIRST_PORT + 2 * nextPair;
            nextPair = (nextPair + 1) % PAIR_COUNT;
            if (tryClaim(taskId, port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free port from " + FIRST_PORT + " to " + (FIRST_PORT + 2 * PAIR_COUNT - 1));
    }

    /** Unlocks the ports of a task that has ended, or will never start. */
    synchronized void release(String taskId) {
        List<DatagramSocket> locks = locksByTask.remove(taskId);
        if (locks != null) {
            locks.forEach(DatagramSocket::close);
        }
    }

    @Override
    public synchronized void close() {
        List.copyOf(locksByTask.keySet()).forEach(this::release);
    }

    /** Locks first, because probing the port of another agent's task could make that task's own bind fail. */
    private boolean tryClaim(String taskId, int port) {
        DatagramSocket lock;
        try {
            lock = new DatagramSocket(port + 1, InetAddress.getLoopbackAddress());
        } catch (SocketException e) {
            return false;
        }
        if (!isFree(port)) {
            lock.close();
            return false;
        }
        locksByTask.computeIfAbsent(taskId, _ -> new ArrayList<>()).add(lock);
        return true;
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
