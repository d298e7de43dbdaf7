package dev.mure.client;

import dev.mure.v1.ClusterSummary;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.WatchClusterResponse;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/** Puts the messages of WatchCluster together. */
final class ClusterPicture {
    private final Map<String, ServiceSummary> services = new HashMap<>();
    private final Map<String, NodeSummary> nodes = new HashMap<>();
    private ClusterSummary cluster = ClusterSummary.getDefaultInstance();
    private WatchClusterResponse last = WatchClusterResponse.getDefaultInstance();

    void add(WatchClusterResponse changes) {
        if (changes.getWhole()) {
            services.clear();
            nodes.clear();
        }
        changes.getRemovedServiceIdsList().forEach(services::remove);
        changes.getRemovedNodeIdsList().forEach(nodes::remove);
        changes.getServicesList().forEach(service -> services.put(service.getId(), service));
        changes.getNodesList().forEach(node -> nodes.put(node.getId(), node));
        if (changes.hasCluster()) {
            cluster = changes.getCluster();
        }
        last = changes;
    }

    /** As a first message would be now. */
    WatchClusterResponse whole() {
        return last.toBuilder()
                .setWhole(true)
                .clearRemovedServiceIds()
                .clearRemovedNodeIds()
                .setCluster(cluster)
                .clearServices()
                .addAllServices(
                        services.values().stream().sorted(Comparator.comparing(ServiceSummary::getName)).toList())
                .clearNodes()
                .addAllNodes(nodes.values().stream().sorted(Comparator.comparing(NodeSummary::getName)).toList())
                .build();
    }
}
