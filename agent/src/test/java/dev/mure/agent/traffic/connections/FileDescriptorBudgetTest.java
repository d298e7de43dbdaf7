package dev.mure.agent.traffic.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class FileDescriptorBudgetTest {

    @Test
    void readsTheSoftLimitOfThisProcess() {
        assertThat(FileDescriptorBudget.parse("""
                Limit                     Soft Limit           Hard Limit           Units
                Max processes             unlimited            unlimited            processes
                Max open files            4096                 524288               files
                """)).isEqualTo(new FileDescriptorBudget(4096));
        assertThat(FileDescriptorBudget.ofThisProcess().limit()).isGreaterThan(100);
    }

    @Test
    void reservesFileDescriptorsForTheAgentItself() {
        for (int limit : new int[]{1024, 65_536, Integer.MAX_VALUE}) {
            FileDescriptorBudget budget = new FileDescriptorBudget(limit);
            assertThat(2L * budget.maxConnections() + budget.maxFlows()).isBetween(limit / 2L, limit - limit / 10L);
        }
    }

    @Test
    void theManualStatesTheConnectionLimitOfThePackagedUnit() throws IOException {
        String unit = Files.readString(Path.of("../packages/src/main/systemd/mure-agent.service"));
        int limit = unit.lines()
                .filter(line -> line.startsWith("LimitNOFILE="))
                .mapToInt(line -> Integer.parseInt(line.substring(line.indexOf('=') + 1)))
                .sum();
        assertThat(Files.readString(Path.of("../docs/reference/details/network-details.md")))
                .contains(String.format(Locale.ROOT, "%,d connections",
                        new FileDescriptorBudget(limit).maxConnections()));
    }
}
