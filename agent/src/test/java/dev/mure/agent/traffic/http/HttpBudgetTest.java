package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class HttpBudgetTest {

    private final FileDescriptorBudget descriptors = new FileDescriptorBudget(1_600);
    private final ConnectionLimiter publishedPorts = new ConnectionLimiter(descriptors.maxConnections());
    private final HttpBudget budget = new HttpBudget(descriptors, publishedPorts);

    private static int exhaust(BooleanSupplier tryAcquire) {
        int count = 0;
        while (tryAcquire.getAsBoolean()) {
            count++;
        }
        return count;
    }

    @Test
    void aFloodOfDomainsLeavesSocketsToPublishedPorts() {
        assertThat(exhaust(budget::tryAcquireClient)).isEqualTo(800);
        assertThat(exhaust(budget::tryAcquireTaskConnection)).isEqualTo(200);
        assertThat(exhaust(publishedPorts::tryAcquire)).isEqualTo(100);
    }

    @Test
    void domainsGetOnlyTheSocketsThatPublishedPortsHaveLeft() {
        assertThat(exhaust(publishedPorts::tryAcquire)).isEqualTo(600);
        publishedPorts.release();

        assertThat(exhaust(budget::tryAcquireTaskConnection)).isEqualTo(2);
        budget.releaseTaskConnection();
        assertThat(exhaust(budget::tryAcquireClient)).isEqualTo(1);
        assertThat(publishedPorts.openCount()).isEqualTo(600);
        budget.releaseClient();
        budget.releaseTaskConnection();
        assertThat(exhaust(publishedPorts::tryAcquire)).isEqualTo(1);
    }

    @Test
    void compressionLeavesHalfOfTheMemoryToRequests() {
        int compressions = exhaust(() -> budget.heap.tryAcquireSpare(ResponseCompressor.COST));

        assertThat(compressions).isPositive();
        assertThat(exhaust(() -> budget.heap.tryAcquire(ResponseCompressor.COST))).isGreaterThanOrEqualTo(compressions);
    }
}
