package dev.mure.it.cluster;

import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives each node its own host: a network namespace with one interface, attached to a bridge in another namespace. No
 * traffic reaches the real host's network. Packets between two hosts can be dropped silently, as on a real network.
 */
public final class NamespaceNetwork implements Network {

    private static final String SUBNET = "10.77.0.";
    /**
     * Gives a host its own /run/wireguard and resolv.conf. Userspace WireGuard finds an interface through a file in
     * /run/wireguard, so hosts must not share that directory. The resolver options match those of a host that has ever
     * had a local domain.
     */
    private static final String PRIVATE_MOUNTS_SCRIPT = """
            mkdir -p /run/wireguard "$1/wireguard" && mount --bind "$1/wireguard" /run/wireguard &&
            { cat /etc/resolv.conf; echo options ndots:1; } > "$1/resolv.conf.$$" &&
            mount --bind "$1/resolv.conf.$$" /etc/resolv.conf &&
            shift && exec "$@"
            """;
    /**
     * Connects a socket to itself, through the only ephemeral port, and fails if the socket survives: {@code ss} does
     * not report missing kernel support.
     */
    private static final String RESET_PROBE_SCRIPT = """
            echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range && exec 3<> /dev/tcp/127.0.0.1/40000 &&
            ss --kill --tcp state established && test -z "$(ss --no-header --tcp state established)"
            """;
    /** No interface has this address, so the bridge cannot deliver packets that are sent to it. */
    private static final String BLACKHOLE_MAC = "02:00:00:00:00:01";

    private record Direction(String from, String to) {}

    private final String id =
            "mure" + ProcessHandle.current().pid() + "-" + Long.toString(System.nanoTime() % 46_656, 36);
    private final String hub = id + "-hub";
    private final Map<String, Host> hosts = new LinkedHashMap<>();
    private final List<Direction> cutLinks = new ArrayList<>();

    /** Hosts whose packet filter delays or drops incoming packets. */
    private final Set<String> filteredHosts = new LinkedHashSet<>();
    private final List<PacketDelayer> delayers = new ArrayList<>();
    private final Set<String> throttledHosts = new LinkedHashSet<>();
    private final List<Runnable> cleanups = new ArrayList<>();

    private NamespaceNetwork() {}

    /** Returns true if this process is allowed to create network namespaces. */
    public static boolean isSupported() {
        return supports(network -> {});
    }

    /** Returns true if packet loss can be injected, which requires iptables. */
    public static boolean canDropPackets() {
        return supports(network -> network.dropPackets("probe", 1));
    }

    /** Returns true if outgoing traffic can be throttled, which requires a kernel with the tbf qdisc. */
    public static boolean canThrottle() {
        return supports(network -> network.throttle("probe", 1000));
    }

    /** Returns true if packets can be delayed, which requires iptables and a C compiler. */
    public static boolean canDelay() {
        return PacketDelayer.isSupported() && supports(network -> network.delay("probe", Duration.ofMillis(1)));
    }

    /** Returns true if connections can be reset, which requires a kernel that lets {@code ss} destroy sockets. */
    public static boolean canResetConnections() {
        return supports(network -> network.runOn("probe", "bash", "-c", RESET_PROBE_SCRIPT));
    }

    private static boolean supports(Consumer<NamespaceNetwork> fault) {
        try (NamespaceNetwork network = create()) {
            network.host("probe");
            fault.accept(network);
            return true;
        } catch (AssertionError | UncheckedIOException e) {
            return false;
        }
    }

    /** Creates a network without hosts. */
    public static NamespaceNetwork create() {
        NamespaceNetwork network = new NamespaceNetwork();
        ip("netns", "add", network.hub);
        ip("-n", network.hub, "link", "add", "hub", "type", "bridge");
        ip("-n", network.hub, "link", "set", "hub", "up");
        return network;
    }

    @Override
    public Host host(String node) {
        return hosts.computeIfAbsent(node, this::createHost);
    }

    @Override
    public boolean hasSeparateHosts() {
        return true;
    }

    private Host createHost(String node) {
        String namespace = namespace(node);
        String address = SUBNET + (hosts.size() + 1);
        ip("netns", "add", namespace);
        ip("link", "add", "eth0", "netns", namespace, "type", "veth", "peer", "name", node, "netns", hub);
        ip("-n", hub, "link", "set", node, "master", "hub", "up");
        ip("-n", namespace, "addr", "add", address + "/24", "dev", "eth0");
        ip("-n", namespace, "link", "set", "lo", "up");
        ip("-n", namespace, "link", "set", "eth0", "up");
        // Avoid `ip netns exec`: it hides the cgroups that container engines need.
        return new Host(address, List.of("nsenter", "--net=/run/netns/" + namespace, "unshare", "--mount", "sh", "-c",
                PRIVATE_MOUNTS_SCRIPT, "sh", runDirectory(node).toString()));
    }

    /**
     * Makes processes that are started on the host from now on join the mount namespace of the given process instead of
     * getting their own.
     */
    public void shareMounts(String node, long pid) {
        hosts.put(node,
                new Host(host(node).address(), List.of("nsenter", "--target=" + pid, "--net", "--mount", "--wd")));
    }

    /** Registers a cleanup action that runs before the hosts are deleted. */
    public void onClose(Runnable cleanup) {
        cleanups.add(cleanup);
    }

    private Path runDirectory(String node) {
        return Path.of("/run", namespace(node));
    }

    private String namespace(String node) {
        return id + "-" + node;
    }

    @Override
    public void cut(String from, String to) {
        ip("-n", namespace(from), "neigh", "replace", host(to).address(), "lladdr", BLACKHOLE_MAC, "dev", "eth0", "nud",
                "permanent");
        cutLinks.add(new Direction(from, to));
    }

    @Override
    public void dropPackets(String to, int percent) {
        addFilterRule(to, "-m", "statistic", "--mode", "random", "--probability", Double.toString(percent / 100.0),
                "-j",
                "DROP");
    }

    @Override
    public void delay(String to, Duration time) {
        delayers.add(PacketDelayer.start(host(to).launcher(), time));
        addFilterRule(to, "-j", "NFQUEUE", "--queue-num", "0");
    }

    @Override
    public void resetConnections(String node) {
        String otherHosts = "dst " + SUBNET + "0/24 and not dst " + host(node).address();
        runOn(node, "ss", "--kill", "--tcp", "state", "established", otherHosts);
    }

    private void addFilterRule(String node, String... rule) {
        List<String> command = new ArrayList<>(List.of("iptables", "-w", "-A", "INPUT", "-i", "eth0"));
        command.addAll(List.of(rule));
        runOn(node, command.toArray(String[]::new));
        filteredHosts.add(node);
    }

    @Override
    public void throttle(String from, int kilobitsPerSecond) {
        runOn(from, "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", kilobitsPerSecond + "kbit", "burst",
                "16kb", "latency", "500ms");
        throttledHosts.add(from);
    }

    private void runOn(String node, String... command) {
        List<String> commandLine = new ArrayList<>(host(node).launcher());
        commandLine.addAll(List.of(command));
        SystemCommand.run(commandLine);
    }

    @Override
    public void heal() {
        filteredHosts.forEach(node -> runOn(node, "iptables", "-w", "-F", "INPUT"));
        filteredHosts.clear();
        delayers.forEach(PacketDelayer::close);
        delayers.clear();
        throttledHosts.forEach(node -> runOn(node, "tc", "qdisc", "del", "dev", "eth0", "root"));
        throttledHosts.clear();
        for (Direction direction : cutLinks) {
            ip("-n", namespace(direction.from), "neigh", "del", host(direction.to).address(), "dev", "eth0");
        }
        cutLinks.clear();
    }

    @Override
    public void close() {
        cleanups.forEach(Runnable::run);
        delayers.forEach(PacketDelayer::close);
        for (String node : hosts.keySet()) {
            killAll(namespace(node));
            SystemCommand.run(List.of("rm", "-rf", runDirectory(node).toString()));
        }
        Stream.concat(hosts.keySet().stream().map(this::namespace), Stream.of(hub))
                .forEach(namespace -> ip("netns", "del", namespace));
        hosts.clear();
    }

    /** Kills the processes that agents deliberately leave running, which also removes their interfaces. */
    private static void killAll(String namespace) {
        SystemCommand.run(List.of("sh", "-c", "ip netns pids " + namespace + " | xargs -r kill -9"));
    }

    private static void ip(String... arguments) {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments));
        SystemCommand.run(command);
    }
}
