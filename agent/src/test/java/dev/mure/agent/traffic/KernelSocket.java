package dev.mure.agent.traffic;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A TCP connection as listed in the kernel's socket table.
 *
 * @param secondsToKeepAlive the time until the next keep-alive probe; empty if no keep-alive timer is running
 */
record KernelSocket(int localPort, int remotePort, Optional<Integer> secondsToKeepAlive) {

    private static final String ESTABLISHED = "01";
    private static final String KEEPALIVE = "02";
    private static final int TICKS_PER_SECOND = 100;

    /** Returns all established connections. */
    static List<KernelSocket> established() throws IOException {
        List<KernelSocket> sockets = new ArrayList<>();
        for (String table : List.of("/proc/self/net/tcp", "/proc/self/net/tcp6")) {
            for (String line : Files.readAllLines(Path.of(table))) {
                String[] fields = line.strip().split("\\s+", -1);
                if (fields[3].equals(ESTABLISHED)) {
                    sockets.add(
                            new KernelSocket(parsePort(fields[1]), parsePort(fields[2]), parseKeepAlive(fields[5])));
                }
            }
        }
        return sockets;
    }

    private static int parsePort(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    private static Optional<Integer> parseKeepAlive(String timer) {
        return timer.startsWith(KEEPALIVE)
                ? Optional.of(Integer.parseInt(timer.substring(timer.indexOf(':') + 1), 16) / TICKS_PER_SECOND)
                : Optional.empty();
    }

    boolean usesPort(int port) {
        return localPort == port || remotePort == port;
    }
}
