package dev.mure.manager.api.control.usage;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.judging.RequestArithmetic;
import dev.mure.node.LatencyBuckets;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.Node;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.RevisionTraffic;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The requests to the domains of some services, as the nodes reported them. */
public final class TrafficReport {

    /** The requests that the nodes of one name have sent to a revision. Nodes may share a name. */
    public record Source(String serviceName, long revision, String nodeName) {}

    private record Entry(Source source, RevisionRequests counts) {}

    private final List<Entry> entries = new ArrayList<>();
    private final List<String> missingNodes = new ArrayList<>();

    /**
     * @param nodes the nodes that were queried
     * @param responses their responses by node id, which may cover other services too
     */
    TrafficReport(List<Service> services, List<Node> nodes, Map<String, RequestsCounted> responses) {
        Map<String, String> names = services.stream().collect(Collectors.toMap(Service::getId, Service::getName));
        for (Node node : nodes) {
            RequestsCounted response = responses.get(node.getId());
            if (response == null) {
                missingNodes.add(node.getName());
                continue;
            }
            for (RevisionRequests counts : response.getRevisionsList()) {
                String name = names.get(counts.getServiceId());
                if (name != null) {
                    entries.add(new Entry(new Source(name, counts.getRevision(), node.getName()), counts));
                }
            }
        }
    }

    /** Returns the totals of each node separately, because a sum would decrease when a node does not respond. */
    public Map<Source, RequestCounts> totals() {
        Map<Source, RequestCounts> totals = new HashMap<>();
        entries.forEach(entry -> totals.merge(entry.source, entry.counts.getTotal(), RequestArithmetic::sum));
        return totals;
    }

    /** Returns the sums over all nodes. */
    GetTrafficResponse byRevision() {
        Map<Source, List<RevisionRequests>> revisions =
                new TreeMap<>(Comparator.comparing(Source::serviceName).thenComparingLong(Source::revision));
        entries.forEach(entry -> revisions.computeIfAbsent(entry.source, _ -> new ArrayList<>()).add(entry.counts));
        GetTrafficResponse.Builder response =
                GetTrafficResponse.newBuilder().addAllMissingNodes(missingNodes.stream().sorted().toList());
        revisions.forEach((source, counts) -> response.addRevisions(traffic(source, counts)));
        return response.build();
    }

    private static RevisionTraffic traffic(Source source, List<RevisionRequests> counts) {
        RequestCounts lastMinute = sum(counts, RevisionRequests::getLastMinute);
        RequestCounts total = sum(counts, RevisionRequests::getTotal);
        RevisionTraffic.Builder traffic = RevisionTraffic.newBuilder()
                .setServiceId(counts.getFirst().getServiceId())
                .setServiceName(source.serviceName)
                .setRevision(source.revision)
                .setRequests(lastMinute.getRequests())
                .setErrors(lastMinute.getErrors())
                .setTotalRequests(total.getRequests())
                .setTotalErrors(total.getErrors());
        LatencyBuckets.percentileNanos(lastMinute.getLatenciesList(), 0.5)
                .ifPresent(nanos -> traffic.setLatencyP50(Durations.fromNanos(nanos)));
        LatencyBuckets.percentileNanos(lastMinute.getLatenciesList(), 0.9)
                .ifPresent(nanos -> traffic.setLatencyP90(Durations.fromNanos(nanos)));
        return traffic.build();
    }

    private static RequestCounts sum(List<RevisionRequests> counts, Function<RevisionRequests, RequestCounts> period) {
        return counts.stream().map(period).reduce(RequestCounts.getDefaultInstance(), RequestArithmetic::sum);
    }
}
