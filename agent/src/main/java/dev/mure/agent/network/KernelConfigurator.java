package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.agent.network.DataPath.Way;
import dev.mure.agent.network.HostNetworkState.Link;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reconciles the kernel's interfaces, routes and sysctls with the data path, and leaves foreign ones untouched. */
final class KernelConfigurator {

    private static final Duration RECENT = Duration.ofSeconds(5);

    private final CommandRunner commands;
    private final NodeNetworks.Settings settings;
    private final String device;
    private final NftablesTable rules;
    private Optional<MeshLink> mesh = Optional.empty();
    private Optional<Seen> seen = Optional.empty();

    /**
     * The last applied configuration, with the host state on which it was based and the time of the last full
     * reconciliation.
     */
    private record Seen(Made made, HostNetworkState machine, long at) {}

    /**
     * The configuration that was applied to the kernel.
     *
     * @param table the input from the managers
     * @param path the data path derived from the table for this host
     * @param mtu the MTU of overlay networks
     * @param bridges the bridge interfaces that are ready for containers
     * @param conflictingRoutes foreign routes that take precedence over Mure's
     * @param startedNanos when the host state was read, per {@link System#nanoTime}
     */
    record Made(NetworkTable table, DataPath path, int mtu, Set<String> bridges, List<HostNetworkState.Way> detours,
            long begun) {}

    KernelConfigurator(CommandRunner commands, NodeNetworks.Settings settings) {
        this.commands = commands;
        this.settings = settings;
        this.device = settings.device();
        this.rules = new NftablesTable(commands, device);
    }

    /** Reads the host state and applies the differences. */
    Made make(NetworkTable table) throws IOException, InterruptedException {
        seen = Optional.empty();
        long begun = System.nanoTime();
        HostNetworkState machine = look(commands);
        DataPath path = DataPath.of(table, settings.nodeId(), device, machine);
        rules.make(path);
        MeshLink link = mesh();
        if (machine.link(device).isEmpty()) {
            link.make();
            machine = look(commands);
        }
        int mtu = link.set(path, machine);
        List<Bridge> bridges = new ArrayList<>();
        for (Bridge bridge : path.bridges()) {
            if (machine.link(bridge.device()).filter(Link::up).isPresent()) {
                bridges.add(bridge);
            }
        }
        settings(bridges);
        List<String> changes = changes(path, bridges, machine, device);
        if (!changes.isEmpty()) {
            String _ = commands.run(String.join("\n", changes) + "\n", List.of("ip", "-batch", "-"));
        }
        Made made = new Made(table, path, mtu,
                bridges.stream().map(Bridge::device).collect(Collectors.toUnmodifiableSet()),
                ConflictingRoutes.find(commands, path, machine), begun);
        seen = Optional.of(new Seen(made, machine, System.nanoTime()));
        return made;
    }

    /**
     * Fast path that replaces only the nftables table, because task stops wait for route changes. Applies if only the
     * targets of virtual IPs have changed and a full reconciliation ran recently; otherwise does nothing and returns
     * empty.
     */
    Optional<Made> makeQuickly(NetworkTable table) throws IOException, InterruptedException {
        Optional<Seen> recent = seen.filter(before -> System.nanoTime() - before.at < RECENT.toNanos()
                && before.made.table.mesh().equals(table.mesh())
                && !before.made.table.saysTheSame(table));
        if (recent.isEmpty()) {
            return Optional.empty();
        }
        Seen before = recent.get();
        seen = Optional.empty();
        DataPath path = DataPath.of(table, settings.nodeId(), device, before.machine);
        rules.replace(path);
        Made made = new Made(table, path, before.made.mtu, before.made.bridges, before.made.detours, before.made.begun);
        seen = Optional.of(new Seen(made, before.machine, before.at));
        return Optional.of(made);
    }

    /** True if the mesh interface exists, even if an earlier agent created it. */
    boolean hasMesh() throws IOException, InterruptedException {
        return commands.has("ip") && look(commands).link(device).isPresent();
    }

    private MeshLink mesh() throws IOException {
        if (mesh.isEmpty()) {
            mesh = Optional
                    .of(new MeshLink(commands, device, settings.port().getAsInt(), MeshKey.open(settings.keyFile())));
        }
        return mesh.get();
    }

    static HostNetworkState look(CommandRunner commands) throws IOException, InterruptedException {
        return HostNetworkState.parse(commands.run("ip", "-j", "-d", "addr"),
                commands.run("ip", "-j", "-4", "route", "show", "table", "all"));
    }

    /**
     * Returns the {@code ip} batch commands that update the routes and the handling of packets between the containers
     * of a bridge.
     */
    static List<String> changes(DataPath path, List<Bridge> bridges, HostNetworkState machine, String device) {
        List<String> changes = new ArrayList<>();
        List<Way> wanted = Stream.concat(path.ways().stream(), bridges.stream().map(Bridge::way)).toList();
        List<Way> present = machine.routes().stream()
                .filter(HostNetworkState.Way::main)
                .map(way -> new Way(way.to(), way.device(), way.source()))
                .toList();
        wanted.stream()
                .filter(way -> !present.contains(way))
                .forEach(way -> changes
                        .add("route replace " + way.to() + " dev " + way.device() + " src " + way.source()));
        present.stream()
                .filter(way -> way.device().equals(device)
                        && wanted.stream().noneMatch(other -> other.to().equals(way.to())))
                .forEach(way -> changes.add("route del " + way.to() + " dev " + device));
        for (Bridge bridge : bridges) {
            if (machine.link(bridge.device()).filter(Link::filtered).isEmpty()) {
                changes.add("link set dev " + bridge.device() + " type bridge nf_call_iptables 1");
            }
            // A task that connects to its service's virtual IP may be routed to itself.
            machine.links().stream()
                    .filter(link -> link.master().equals(bridge.device()) && !link.hairpin())
                    .forEach(link -> changes.add("link set dev " + link.name() + " type bridge_slave hairpin on"));
        }
        return changes;
    }

    /** Enables forwarding, and proxy ARP without delay for containers on other nodes. */
    private void settings(List<Bridge> bridges) throws IOException, InterruptedException {
        StringBuilder script = new StringBuilder("""
                set -e
                cd /proc/sys/net
                echo 1 > ipv4/ip_forward
                """);
        if (!bridges.isEmpty()) {
            // Without br_netfilter, replies between containers of one bridge do not get the virtual IP restored as
            // their source. Filtering stays disabled for foreign bridges.
            script.append("""
                    if ! [ -e bridge ]; then
                      modprobe br_netfilter
                      for kind in ip ip6 arp; do echo 0 > bridge/bridge-nf-call-${kind}tables; done
                    fi
                    """);
        }
        for (Bridge bridge : bridges) {
            script.append("""
                    echo 1 > ipv4/conf/%1$s/proxy_arp
                    echo 2 > ipv4/conf/%1$s/rp_filter
                    echo 0 > ipv4/neigh/%1$s/proxy_delay
                    """.formatted(bridge.device()));
        }
        String _ = commands.run(script.toString(), List.of("sh"));
    }

    /** Redirects DNS queries to other nodes when the agent exits. Everything else keeps working. */
    void leaveNamesToOthers() throws IOException, InterruptedException {
        rules.leaveNamesToOthers();
    }

    /** Removes everything that was configured. Idempotent. */
    void clear() throws IOException, InterruptedException {
        rules.clear();
        if (look(commands).link(device).isPresent()) {
            String _ = commands.run("ip", "link", "del", device);
        }
        mesh = Optional.empty();
    }
}
