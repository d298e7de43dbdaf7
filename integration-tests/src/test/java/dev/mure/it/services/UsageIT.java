package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.UnmeasuredNode;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests end to end that the resource usage of real processes is reported by their agents, through any manager. */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class UsageIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private final ClusterHarness cluster = SHARED.get();

    private GetUsageResponse usage() {
        return cluster.control().control().getUsage(GetUsageRequest.newBuilder().setService("count").build());
    }

    @Test
    void everyManagerReportsTaskUsageAndUnresponsiveNodes() {
        cluster.control().create(Specs.service("count", "counting:1", 3));
        cluster.awaitReady();

        CommandWaits.awaiting("all are measured").untilAsserted(() -> assertThat(usage().getTasksList())
                .allMatch(task -> task.getUsage().getMemoryBytes() > 100_000 && task.getUsage().getNanoCpus() > 0)
                .extracting(TaskUsage::getTaskName)
                .containsExactly("count.1", "count.2", "count.3"));
        for (ManagerNode manager : cluster.managers()) {
            CommandWaits.awaiting("the metrics of " + manager.name()).untilAsserted(() -> {
                assertThat(ScrapedMetrics.of(manager, "/metrics/usage").values())
                        .containsKeys("mure_service_memory_bytes{service=\"count\"}",
                                "mure_service_cpu_cores{service=\"count\"}");
                assertThat(ScrapedMetrics.of(manager, "/metrics/usage/tasks").values()).hasSize(6);
            });
        }

        MureProcess unresponsive = cluster.agent(usage().getNodes(0).getNodeName());
        unresponsive.pause();
        try {
            CommandWaits.awaiting("the unresponsive node is reported").untilAsserted(() -> {
                GetUsageResponse usage = usage();
                assertThat(usage.getUnmeasuredList()).extracting(UnmeasuredNode::getNodeName)
                        .containsExactly(unresponsive.name());
                assertThat(usage.getTotal().getTasks()).isPositive();
            });
        } finally {
            unresponsive.resume();
        }
    }
}
