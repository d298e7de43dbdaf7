package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.agent.network.DataPath.KernelRoute;
import dev.mure.agent.network.HostNetworkState.Link;
import dev.mure.agent.runtime.ShellScripts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reconciles the kernel's interfaces, routes and sysctls with the data path, and leaves foreign ones untouched. */
final class KernelConfigurator {

    private static final String SYSCTLS_SCRIPT = ShellScripts.read(KernelConfigurator.class, "sysctls.sh");

    private final CommandRunner commands;
    private final NodeNetworks.Settings settings;
    private final String device;
    private final Runnable onPeerResolved;
    private final NftablesTable nftables;
    private Optional<MeshLink> meshLink = Optional.empty();
    private Optional<Cached> cached = Optional.empty();
    /** The interface indexes of the bridges that have been ready. The engine may still be setting up any other. */
    private final Set<Integer> readyBridges = new HashSet<>();
    private final Set<String> deadPeers = ConcurrentHashMap.newKeySet();

    /**
     * The last applied configuration, with the host state on which it was based and the time of the last full
     * reconciliation.
     */
    private record Cached(Applied applied, HostNetworkState host, long cachedNanos) {}

    /**
     * The configuration that was applied to the kernel.
     *
     * @param table the input from the managers
     * @param path the data path derived from the table for this host
     * @param mtu the MTU of overlay networks
     * @param localMtu the MTU that this host alone would allow
     * @param bridges the bridge interfaces that are ready for containers
     * @param conflictingRoutes foreign routes that take precedence over Mure's
     * @param startedNanos when the host state was read, per {@link System#nanoTime}
     */
    record Applied(NetworkTable table, DataPath path, int mtu, int localMtu, Set<String> bridges,
            List<HostNetworkState.HostRoute> conflictingRoutes,
            long startedNanos) {}

    /** @param onPeerResolved called when a peer's host name has a new address */
    KernelConfigurator(CommandRunner commands, NodeNetworks.Settings settings, Runnable onPeerResolved) {
        this.onPeerResolved = onPeerResolved;
        this.commands = commands;
        this.settings = settings;
        this.device = settings.device();
        this.nftables = new NftablesTable(commands, device);
    }

    /** Reads the host state and applies the differences. */
    Applied reconcile(NetworkTable table) throws IOException, InterruptedException {
        cached = Optional.empty();
        long startedNanos = System.nanoTime();
        HostNetworkState host = readHostState(commands);
        DataPath path = DataPath.of(table, settings.nodeId(), device, host);
        nftables.reconcile(path);
        MeshLink link = meshLink();
        if (host.link(device).isEmpty()) {
            link.create();
            host = readHostState(commands);
        }
        int localMtu = link.localMtu(path, host);
        // A peer's interface silently drops packets above its own MTU.
        int mtu = table.mesh().getMtu() == 0 ? localMtu : Math.min(localMtu, table.mesh().getMtu());
        Set<String> dead = Set.copyOf(deadPeers);
        deadPeers.removeAll(dead);
        link.configure(path, host, mtu, dead);
        if (repairBridges(path, host)) {
            host = readHostState(commands);
        }
        List<Bridge> bridges = new ArrayList<>();
        for (Bridge bridge : path.bridges()) {
            // A bridge of the node's previous mesh number can have no route from the new gateway.
            if (host.link(bridge.device()).filter(found -> found.up() && found.addresses().contains(bridge.gateway()))
                    .isPresent()) {
                bridges.add(bridge);
                readyBridges.add(host.link(bridge.device()).orElseThrow().index());
            }
        }
        applySysctls(bridges);
        runIp(ipCommands(path, bridges, host, device));
        Applied applied = new Applied(table, path, mtu, localMtu,
                bridges.stream().map(Bridge::device).collect(Collectors.toUnmodifiableSet()),
                ConflictingRoutes.find(commands, path, host), startedNanos);
        cached = Optional.of(new Cached(applied, host, System.nanoTime()));
        return applied;
    }

    /** Has the next reconciliation remove and add these WireGuard peers. Thread-safe. */
    void resetPeers(List<String> publicKeys) {
        deadPeers.addAll(publicKeys);
    }

    /** Returns true if a bridge had been taken down, or had lost its address. */
    private boolean repairBridges(DataPath path, HostNetworkState host) throws IOException, InterruptedException {
        readyBridges.retainAll(host.links().stream().map(Link::index).collect(Collectors.toSet()));
        List<String> changes = new ArrayList<>();
        for (Bridge bridge : path.bridges()) {
            Optional<Link> link = host.link(bridge.device()).filter(found -> readyBridges.contains(found.index()));
            if (link.filter(found -> !found.up()).isPresent()) {
                changes.add("link set dev " + bridge.device() + " up");
            }
            if (link.filter(found -> !found.hasIpv4Address()).isPresent()) {
                changes.add("address replace " + bridge.gateway() + '/' + bridge.range().prefix() + " broadcast + dev "
                        + bridge.device());
            }
        }
        runIp(changes);
        return !changes.isEmpty();
    }

    private void runIp(List<String> changes) throws IOException, InterruptedException {
        if (!changes.isEmpty()) {
            String _ = commands.run(String.join("\n", changes) + "\n", List.of("ip", "-batch", "-"));
        }
    }

    /** True if the fast path has left its table to be read back by another pass, for which no task waits. */
    boolean hasUnreadTable() {
        return nftables.isUnread();
    }

    /**
     * Fast path that replaces only the nftables table, because task stops wait for route changes. Applies if the
     * mesh is unchanged and a full reconciliation ran recently; otherwise does nothing and returns
     * empty.
     */
    Optional<Applied> updateVirtualIps(NetworkTable table, Duration maxAge) throws IOException, InterruptedException {
        Optional<Cached> recent =
                cached.filter(previous -> System.nanoTime() - previous.cachedNanos < maxAge.toNanos()
                        && previous.applied.table.mesh().equals(table.mesh())
                        && (!previous.applied.table.isEquivalentTo(table) || nftables.isUnread()));
        if (recent.isEmpty()) {
            return Optional.empty();
        }
        Cached previous = recent.get();
        cached = Optional.empty();
        if (previous.applied.table.isEquivalentTo(table)) {
            nftables.readBack();
            cached = recent;
            return Optional.of(previous.applied);
        }
        DataPath path = DataPath.of(table, settings.nodeId(), device, previous.host);
        nftables.replace(path);
        Applied applied = new Applied(table, path, previous.applied.mtu, previous.applied.localMtu,
                previous.applied.bridges, previous.applied.conflictingRoutes, previous.applied.startedNanos);
        cached = Optional.of(new Cached(applied, previous.host, previous.cachedNanos));
        return Optional.of(applied);
    }

    /** True if the mesh interface exists, even if an earlier agent created it. */
    boolean hasMesh() throws IOException, InterruptedException {
        return commands.isInstalled("ip") && readHostState(commands).link(device).isPresent();
    }

    private MeshLink meshLink() throws IOException {
        if (meshLink.isEmpty()) {
            meshLink = Optional
                    .of(new MeshLink(commands, device, settings.port().getAsInt(), MeshKey.open(settings.keyFile()),
                            onPeerResolved));
        }
        return meshLink.get();
    }

    static HostNetworkState readHostState(CommandRunner commands) throws IOException, InterruptedException {
        return HostNetworkState.parse(commands.run("ip", "-j", "-d", "addr"),
                commands.run("ip", "-j", "-4", "route", "show", "table", "all"));
    }

    /**
     * Returns the {@code ip} batch commands that update the routes and the handling of packets between the containers
     * of a bridge.
     */
    static List<String> ipCommands(DataPath path, List<Bridge> bridges, HostNetworkState host, String device) {
        List<String> changes = new ArrayList<>();
        List<KernelRoute> desired =
                Stream.concat(path.routes().stream(), bridges.stream().map(Bridge::localRoute)).toList();
        List<KernelRoute> actual = host.routes().stream()
                .filter(HostNetworkState.HostRoute::main)
                .map(route -> new KernelRoute(route.destination(), route.device(), route.source()))
                .toList();
        desired.stream()
                .filter(route -> !actual.contains(route))
                .forEach(route -> changes
                        .add("route replace " + route.destination() + " dev " + route.device() + " src "
                                + route.source()));
        // Routes from a previous mesh address have vanished with it.
        actual.stream()
                .filter(route -> route.device().equals(device)
                        && (route.source().isEmpty() || route.source().equals(path.address()))
                        && desired.stream().noneMatch(other -> other.destination().equals(route.destination())))
                .forEach(route -> changes.add("route del " + route.destination() + " dev " + device));
        for (Bridge bridge : bridges) {
            if (host.link(bridge.device()).filter(Link::filtered).isEmpty()) {
                changes.add("link set dev " + bridge.device() + " type bridge nf_call_iptables 1");
            }
            // A task that connects to its service's virtual IP may be routed to itself.
            host.links().stream()
                    .filter(link -> link.master().equals(bridge.device()) && !link.hairpin())
                    .forEach(link -> changes.add("link set dev " + link.name() + " type bridge_slave hairpin on"));
        }
        return changes;
    }

    private void applySysctls(List<Bridge> bridges) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("sh", "-s"));
        bridges.forEach(bridge -> command.add(bridge.device()));
        String _ = commands.run(SYSCTLS_SCRIPT, command);
    }

    /** Redirects DNS queries to other nodes when the agent exits. Everything else keeps working. */
    void failOverDns() throws IOException, InterruptedException {
        nftables.failOverDns();
    }

    /** Removes everything that was configured. Idempotent. */
    void clear() throws IOException, InterruptedException {
        nftables.clear();
        if (readHostState(commands).link(device).isPresent()) {
            String _ = commands.run("ip", "link", "del", device);
        }
        meshLink = Optional.empty();
    }
}
