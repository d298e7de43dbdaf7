package dev.mure.agent.traffic.http;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.Domain;
import dev.mure.v1.HostRoute;
import dev.mure.v1.HttpChallenge;
import dev.mure.v1.Route;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An immutable snapshot of all domains, by host name. */
final class HostTable {
    static final HostTable EMPTY = new HostTable(Map.of(), Set.of(), Set.of(), Set.of());

    /**
     * Everything that is served under one name.
     *
     * @param sites ordered by path, the longest first
     */
    record VirtualHost(HostRoute route, List<Site> sites, AddressRanges trustedProxies) {
        boolean trusts(@Nullable InetAddress address) {
            return trustedProxies.contains(address);
        }

        boolean hasPaths() {
            return !sites.getFirst().domain().getPath().isEmpty();
        }

        boolean offersHttp2() {
            return sites.stream().noneMatch(site -> site.domain().getHttp1Only());
        }

        boolean hasGuards() {
            return sites.stream().anyMatch(site -> site.hasPassword() || site.hasAllowList());
        }

        Optional<Site> site(String canonicalPath) {
            return sites.stream().filter(site -> site.matches(canonicalPath)).findFirst();
        }

        Optional<String> challengeResponse(String token) {
            return route.getChallengesList().stream().filter(challenge -> challenge.getToken().equals(token))
                    .findFirst().map(HttpChallenge::getResponse);
        }

        /** Omits the route, which holds a private key. */
        @Override
        public String toString() {
            return route.getName();
        }
    }

    private final Map<String, VirtualHost> hosts;
    private final Set<String> taskIds;
    private final Set<String> blockingTaskIds;
    private final Set<String> drainedNodeIds;

    private HostTable(Map<String, VirtualHost> hosts, Set<String> taskIds, Set<String> blockingTaskIds,
            Set<String> drainedNodeIds) {
        this.hosts = hosts;
        this.taskIds = taskIds;
        this.blockingTaskIds = blockingTaskIds;
        this.drainedNodeIds = drainedNodeIds;
    }

    static HostTable of(RouteTable routes) {
        Map<String, HostRoute> hostRoutes = routes.services().values().stream().filter(Route::hasHost)
                .map(Route::getHost).collect(Collectors.toMap(HostRoute::getName, host -> host));
        Map<String, List<Site>> sites = new HashMap<>();
        Set<String> taskIds = new HashSet<>();
        Set<String> blockingTaskIds = new HashSet<>();
        for (Route route : routes.services().values()) {
            for (Domain domain : route.getDomainsList()) {
                HostRoute host = hostRoutes.getOrDefault(domain.getName(), HostRoute.getDefaultInstance());
                sites.computeIfAbsent(domain.getName(), _ -> new ArrayList<>()).add(Site.of(route, domain, host));
            }
            if (route.getDomainsCount() > 0) {
                route.getTargetsList().forEach(target -> taskIds.add(target.getTaskId()));
                blockingTaskIds.addAll(route.getBlockingTaskIdsList());
            }
        }
        Map<List<String>, AddressRanges> parsedRanges = new HashMap<>();
        Map<String, VirtualHost> hosts = new HashMap<>();
        sites.forEach((name, ofName) -> {
            HostRoute host = hostRoutes.getOrDefault(name, HostRoute.getDefaultInstance());
            ofName.sort(Comparator.comparingInt(site -> -site.domain().getPath().length()));
            hosts.put(name, new VirtualHost(host, ofName,
                    parsedRanges.computeIfAbsent(host.getTrustedProxiesList(), AddressRanges::new)));
        });
        Set<String> drainedNodeIds = routes.services().values().stream().map(Route::getDrainedNodeId)
                .filter(id -> !id.isEmpty()).collect(Collectors.toSet());
        return new HostTable(hosts, taskIds, blockingTaskIds, drainedNodeIds);
    }

    /** Finds a lower-case name, or else the wildcard that covers it. */
    Optional<VirtualHost> find(String name) {
        VirtualHost exact = hosts.get(name);
        int dot = name.indexOf('.');
        return Optional.ofNullable(exact != null || dot < 1 ? exact : hosts.get('*' + name.substring(dot)));
    }

    Collection<VirtualHost> hosts() {
        return hosts.values();
    }

    /** The settings belong to the cluster, so any name has them. */
    boolean acceptsProxyProtocol(@Nullable InetAddress peer) {
        Iterator<VirtualHost> all = hosts.values().iterator();
        if (!all.hasNext()) {
            return false;
        }
        VirtualHost any = all.next();
        return any.route().getProxyProtocol() && any.trusts(peer);
    }

    boolean isDrained(String nodeId) {
        return drainedNodeIds.contains(nodeId);
    }

    /** True if new requests may be routed to the task. */
    boolean hasTarget(String taskId) {
        return taskIds.contains(taskId);
    }

    /** Returns the tasks that must stop before their service can serve again. */
    Set<String> blockingTaskIds() {
        return blockingTaskIds;
    }
}
