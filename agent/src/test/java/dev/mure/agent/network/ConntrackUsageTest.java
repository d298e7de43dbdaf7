package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConntrackUsageTest {

    @Test
    void reportsANearlyFullTableUntilItHasClearlyEmptied(@TempDir Path proc) throws IOException {
        ConntrackUsage usage = new ConntrackUsage(proc);
        assertThat(usage.condition()).as("without the kernel's module").isEmpty();

        Path netfilter = Files.createDirectories(proc.resolve("sys/net/netfilter"));
        Files.writeString(netfilter.resolve("nf_conntrack_max"), "1000\n");
        List<Long> reported = new ArrayList<>();
        for (int count : List.of(899, 900, 800, 799, 899)) {
            Files.writeString(netfilter.resolve("nf_conntrack_count"), count + "\n");
            reported.add(usage.condition().map(found -> found.getFullConntrackTable().getMaxEntries()).orElse(0L));
        }
        assertThat(reported).containsExactly(0L, 1000L, 1000L, 0L, 0L);
    }
}
