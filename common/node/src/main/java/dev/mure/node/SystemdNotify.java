package dev.mure.node;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reports the service's status to systemd, like sd_notify(3). The JDK does not support Unix datagram sockets, so the
 * message is sent through the C library.
 */
public final class SystemdNotify {

    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM_CLOEXEC = 2 | 0x80000;
    private static final int MSG_NOSIGNAL = 0x4000;
    private static final int FAMILY_BYTES = 2;

    private static volatile boolean ready;

    private SystemdNotify() {}

    /**
     * Reports that the service is ready. A no-op if systemd did not start this process.
     *
     * @throws IOException if the notification could not be sent
     */
    public static void notifyReady() throws IOException {
        String socket = System.getenv("NOTIFY_SOCKET");
        if (socket != null) {
            ready = true;
            send(socket, "READY=1\nSTATUS=");
        }
    }

    /** Reports what a starting service waits for. {@code systemctl status} and {@code mure swarm join} show it. */
    public static void notifyWaiting(String subject) {
        if (!ready) {
            trySend("STATUS=waiting for " + subject.replaceAll("\\R", " "));
        }
    }

    /** Feeds the service's watchdog. */
    public static void notifyAlive() {
        trySend("WATCHDOG=1");
    }

    private static void trySend(String text) {
        String socket = System.getenv("NOTIFY_SOCKET");
        if (socket != null) {
            try {
                send(socket, text);
            } catch (IOException e) {
                // The log has the same status, and the watchdog is fed again soon.
            }
        }
    }

    /**
     * @param socket the socket's path, or `@` followed by an abstract socket name
     */
    static void send(String socket, String text) throws IOException {
        try {
            sendDatagram(socket, text);
        } catch (Throwable e) { // Native method handles are declared to throw Throwable.
            throw new IOException("can't notify systemd that this service is ready", e);
        }
    }

    private static void sendDatagram(String socket, String text) throws Throwable {
        byte[] path = socket.getBytes(StandardCharsets.UTF_8);
        if (socket.startsWith("@")) {
            path[0] = 0;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment address = arena.allocate(FAMILY_BYTES + path.length + 1L);
            address.set(ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.nativeOrder()), 0, AF_UNIX);
            MemorySegment.copy(path, 0, address, ValueLayout.JAVA_BYTE, FAMILY_BYTES, path.length);
            MemorySegment message = arena.allocateFrom(text);
            int descriptor =
                    (int) nativeFunction("socket", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT,
                            ValueLayout.JAVA_INT).invokeExact((int) AF_UNIX, SOCK_DGRAM_CLOEXEC, 0);
            long sent =
                    (long) nativeFunction("sendto", ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT, ValueLayout.ADDRESS,
                            ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT)
                            .invokeExact(descriptor, message, message.byteSize() - 1, MSG_NOSIGNAL, address,
                                    FAMILY_BYTES + path.length);
            int _ = (int) nativeFunction("close", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT).invokeExact(descriptor);
            if (sent < 0) {
                throw new IllegalStateException("nothing is listening on " + socket);
            }
        }
    }

    @SuppressWarnings("restricted") // The daemons are started with native access enabled.
    static MethodHandle nativeFunction(String name, MemoryLayout result, MemoryLayout... arguments) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name),
                FunctionDescriptor.of(result, arguments));
    }
}
