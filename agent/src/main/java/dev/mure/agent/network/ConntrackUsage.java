package dev.mure.agent.network;

import dev.mure.v1.HostCondition;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Watches how full the kernel's table of connections is. Each proxied connection takes two entries. Thread-safe. */
public final class ConntrackUsage {

    private static final int REPORT_PERCENT = 90;
    private static final int CLEAR_PERCENT = 80;

    private final Path directory;
    private boolean full;

    /** @param proc the host's {@code /proc} */
    public ConntrackUsage(Path proc) {
        directory = proc.resolve("sys/net/netfilter");
    }

    /** Takes a sample. */
    public synchronized Optional<HostCondition> condition() {
        try {
            long max = read("nf_conntrack_max");
            full = max > 0 && read("nf_conntrack_count") * 100 >= max * (full ? CLEAR_PERCENT : REPORT_PERCENT);
            return Optional.of(HostCondition.newBuilder()
                    .setFullConntrackTable(HostCondition.FullConntrackTable.newBuilder().setMaxEntries(max)).build())
                    .filter(_ -> full);
        } catch (IOException | NumberFormatException e) {
            return Optional.empty(); // The host does not track connections.
        }
    }

    /** A sysctl returns nothing to a second read, and {@code Files.readString} would begin with one byte. */
    private long read(String name) throws IOException {
        try (BufferedReader value = Files.newBufferedReader(directory.resolve(name))) {
            return Long.parseLong(String.valueOf(value.readLine()));
        }
    }
}
