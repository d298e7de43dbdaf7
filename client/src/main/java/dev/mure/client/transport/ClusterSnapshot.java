package dev.mure.client.transport;

import dev.mure.v1.ClusterSummary;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.Staleness;
import dev.mure.v1.WatchClusterResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The immutable state of the cluster, assembled from the messages of {@code WatchCluster}.
 *
 * @param message the state as a single message with {@code whole} set
 * @param nameOrder the order of services and nodes
 */
public record ClusterSnapshot(WatchClusterResponse message, Comparator<String> nameOrder) {

    /** Returns the snapshot before the first message. */
    public static ClusterSnapshot empty(Comparator<String> nameOrder) {
        return new ClusterSnapshot(WatchClusterResponse.getDefaultInstance(), nameOrder);
    }

    /** Applies a message. The result is consistent only if the message does not have {@code more} set. */
    public ClusterSnapshot apply(WatchClusterResponse update) {
        WatchClusterResponse base = update.getWhole() ? WatchClusterResponse.getDefaultInstance() : message;
        return new ClusterSnapshot(update.toBuilder()
                .setWhole(true)
                .setCluster(update.hasCluster() ? update.getCluster() : base.getCluster())
                .clearServices()
                .clearRemovedServiceIds()
                .addAllServices(merge(base.getServicesList(), update.getServicesList(),
                        update.getRemovedServiceIdsList(), ServiceSummary::getId, ServiceSummary::getName))
                .clearNodes()
                .clearRemovedNodeIds()
                .addAllNodes(merge(base.getNodesList(), update.getNodesList(), update.getRemovedNodeIdsList(),
                        NodeSummary::getId, NodeSummary::getName))
                .build(), nameOrder);
    }

    public ClusterSummary summary() {
        return message.getCluster();
    }

    public List<ServiceSummary> services() {
        return message.getServicesList();
    }

    public List<NodeSummary> nodes() {
        return message.getNodesList();
    }

    public Optional<ServiceSummary> service(String id) {
        return services().stream().filter(service -> service.getId().equals(id)).findAny();
    }

    public Optional<NodeSummary> node(String id) {
        return nodes().stream().filter(node -> node.getId().equals(id)).findAny();
    }

    /** Returns the state clock of the last message. */
    public long clockMillis() {
        return message.getClockMillis();
    }

    /** Present if the manager has no leader. */
    public Optional<Staleness> staleness() {
        return message.getStale() ? Optional.of(message.getStaleness()) : Optional.empty();
    }

    private <T> List<T> merge(List<T> base, List<T> changed, List<String> removedIds, Function<T, String> id,
            Function<T, String> name) {
        Map<String, T> byId = new TreeMap<>();
        Stream.concat(base.stream(), changed.stream()).forEach(item -> byId.put(id.apply(item), item));
        removedIds.forEach(byId::remove);
        return byId.values().stream().sorted(Comparator.comparing(name, nameOrder)).toList();
    }
}
