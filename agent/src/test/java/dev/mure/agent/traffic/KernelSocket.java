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
record KernelSocket(int localPort, int remotePort, Optional<Integer> secondsToQuestion) {

    private static final String ESTABLISHED = "01";
    private static final String KEEPALIVE = "02";
    private static final int TICKS_A_SECOND = 100;

    /** Returns all established connections. */
    static List<KernelSocket> open() throws IOException {
        List<KernelSocket> found = new ArrayList<>();
        for (String table : List.of("/proc/self/net/tcp", "/proc/self/net/tcp6")) {
            for (String line : Files.readAllLines(Path.of(table))) {
                String[] fields = line.strip().split("\\s+", -1);
                if (fields[3].equals(ESTABLISHED)) {
                    found.add(new KernelSocket(port(fields[1]), port(fields[2]), question(fields[5])));
                }
            }
        }
        return found;
    }

    private static int port(String end) {
        return Integer.parseInt(end.substring(end.indexOf(':') + 1), 16);
    }

    private static Optional<Integer> question(String timer) {
        return timer.startsWith(KEEPALIVE)
                ? Optional.of(Integer.parseInt(timer.substring(timer.indexOf(':') + 1), 16) / TICKS_A_SECOND)
                : Optional.empty();
    }

    boolean concerns(int port) {
        return localPort == port || remotePort == port;
    }
}
