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

    private int services;

    private String anyService() {
        return Integer.toString(services++);
    }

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
        assertThat(exhaust(() -> budget.tryAcquireTaskConnection(anyService()))).isEqualTo(200);
        assertThat(exhaust(() -> publishedPorts.tryAcquire(anyService()))).isEqualTo(100);
    }

    @Test
    void domainsGetOnlyTheSocketsThatPublishedPortsHaveLeft() {
        assertThat(exhaust(() -> publishedPorts.tryAcquire(anyService()))).isEqualTo(600);
        publishedPorts.release("0");

        assertThat(exhaust(() -> budget.tryAcquireTaskConnection(anyService()))).isEqualTo(2);
        budget.releaseTaskConnection("0");
        assertThat(exhaust(budget::tryAcquireClient)).isEqualTo(1);
        assertThat(publishedPorts.openCount()).isEqualTo(600);
        budget.releaseClient();
        budget.releaseTaskConnection("0");
        assertThat(exhaust(() -> publishedPorts.tryAcquire(anyService()))).isEqualTo(1);
    }

    @Test
    void compressionLeavesHalfOfTheMemoryToRequests() {
        int compressions = exhaust(() -> budget.heap.tryAcquireSpare(ResponseCompressor.COST));

        assertThat(compressions).isPositive();
        assertThat(exhaust(() -> budget.heap.tryAcquire(ResponseCompressor.COST))).isGreaterThanOrEqualTo(compressions);
    }

    @Test
    void oneServiceGetsNineTenthsOfEachBudgetAndAnotherTheRest() {
        assertThat(exhaust(() -> budget.tryAcquireTaskConnection("hung"))).isEqualTo(180);
        assertThat(exhaust(() -> budget.tryAcquireTaskConnection("other"))).isEqualTo(20);
        for (int i = 0; i < 21; i++) {
            budget.releaseTaskConnection("hung");
        }
        assertThat(exhaust(() -> budget.tryAcquireTaskConnection("hung"))).isEqualTo(1);

        assertThat(exhaust(() -> budget.tryAttribute("hung", 1) && budget.tryAcquireClient())).isEqualTo(720);
        assertThat(exhaust(() -> budget.tryAttribute("other", 1) && budget.tryAcquireClient())).isEqualTo(80);
    }

    @Test
    void oneServiceLeavesATenthOfTheMemoryAndOfTheSocketsForPublishedPorts() {
        long cost = Runtime.getRuntime().maxMemory() / 2 / 100 + 1;

        assertThat(exhaust(() -> budget.tryAttribute("hung", cost) && budget.heap.tryAcquire(cost))).isEqualTo(90);
        assertThat(budget.tryAttribute("other", cost)).isTrue();
        assertThat(exhaust(() -> publishedPorts.tryAcquire("hung"))).isEqualTo(540);
        assertThat(exhaust(() -> publishedPorts.tryAcquire("other"))).isEqualTo(60);
    }
}
