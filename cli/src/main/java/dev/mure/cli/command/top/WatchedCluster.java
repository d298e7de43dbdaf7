package dev.mure.cli.command.top;

import dev.mure.cli.format.NaturalOrder;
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
 * The state of the cluster, accumulated from {@code WatchCluster} messages.
 *
 * @param services sorted by name
 * @param nodes sorted by name
 * @param clockMillis the state clock of the last message
 * @param staleness present if the manager has no leader
 */
record WatchedCluster(ClusterSummary summary, List<ServiceSummary> services, List<NodeSummary> nodes, long clockMillis,
        Optional<Staleness> staleness) {

    static final WatchedCluster EMPTY =
            new WatchedCluster(ClusterSummary.getDefaultInstance(), List.of(), List.of(), 0, Optional.empty());

    WatchedCluster apply(WatchClusterResponse update) {
        WatchedCluster old = update.getWhole() ? EMPTY : this;
        return new WatchedCluster(update.hasCluster() ? update.getCluster() : old.summary,
                merge(old.services, update.getServicesList(), update.getRemovedServiceIdsList(), ServiceSummary::getId,
                        ServiceSummary::getName),
                merge(old.nodes, update.getNodesList(), update.getRemovedNodeIdsList(), NodeSummary::getId,
                        NodeSummary::getName),
                update.getClockMillis(), update.getStale() ? Optional.of(update.getStaleness()) : Optional.empty());
    }

    Optional<ServiceSummary> service(String id) {
        return services.stream().filter(service -> service.getId().equals(id)).findAny();
    }

    Optional<NodeSummary> node(String id) {
        return nodes.stream().filter(node -> node.getId().equals(id)).findAny();
    }

    private static <T> List<T> merge(List<T> old, List<T> changed, List<String> removed, Function<T, String> id,
            Function<T, String> name) {
        Map<String, T> byId = new TreeMap<>();
        Stream.concat(old.stream(), changed.stream()).forEach(item -> byId.put(id.apply(item), item));
        removed.forEach(byId::remove);
        return byId.values().stream().sorted(Comparator.comparing(name, NaturalOrder::compare)).toList();
    }
}
