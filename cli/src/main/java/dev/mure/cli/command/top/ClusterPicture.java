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
record ClusterPicture(ClusterSummary cluster, List<ServiceSummary> services, List<NodeSummary> nodes, long clockMillis,
        Optional<Staleness> staleness) {

    static final ClusterPicture NONE =
            new ClusterPicture(ClusterSummary.getDefaultInstance(), List.of(), List.of(), 0, Optional.empty());

    ClusterPicture with(WatchClusterResponse news) {
        ClusterPicture old = news.getWhole() ? NONE : this;
        return new ClusterPicture(news.hasCluster() ? news.getCluster() : old.cluster,
                merged(old.services, news.getServicesList(), news.getRemovedServiceIdsList(), ServiceSummary::getId,
                        ServiceSummary::getName),
                merged(old.nodes, news.getNodesList(), news.getRemovedNodeIdsList(), NodeSummary::getId,
                        NodeSummary::getName),
                news.getClockMillis(), news.getStale() ? Optional.of(news.getStaleness()) : Optional.empty());
    }

    Optional<ServiceSummary> service(String id) {
        return services.stream().filter(service -> service.getId().equals(id)).findAny();
    }

    Optional<NodeSummary> node(String id) {
        return nodes.stream().filter(node -> node.getId().equals(id)).findAny();
    }

    private static <T> List<T> merged(List<T> old, List<T> changed, List<String> removed, Function<T, String> id,
            Function<T, String> name) {
        Map<String, T> byId = new TreeMap<>();
        Stream.concat(old.stream(), changed.stream()).forEach(each -> byId.put(id.apply(each), each));
        removed.forEach(byId::remove);
        return byId.values().stream().sorted(Comparator.comparing(name, NaturalOrder::compare)).toList();
    }
}
