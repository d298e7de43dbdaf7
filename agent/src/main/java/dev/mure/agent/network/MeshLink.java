package dev.mure.agent.network;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.mure.agent.network.DataPath.Peer;
import dev.mure.agent.network.HostNetworkState.Link;
import dev.mure.agent.network.WireGuardDump.PeerSettings;
import dev.mure.node.AddressRange;
import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The WireGuard interface through which this node reaches the other nodes. */
final class MeshLink {

    private static final Logger log = LoggerFactory.getLogger(MeshLink.class);

    /** Keeps firewalls between nodes open, and makes a restarted node contact its peers immediately. */
    static final int KEEPALIVE_SECONDS = 25;

    static final String END_MARKER = "# complete";
    /**
     * Applies the configuration only if it arrived completely. Otherwise an agent that is killed before writing it
     * would leave the interface without key and peers until the agent restarts.
     */
    static final String SYNC_SCRIPT = "config=$(cat); case $config in *'" + END_MARKER
            + "') printf '%s\\n' \"$config\" | wg syncconf \"$0\" /dev/stdin ;; esac";

    private final CommandRunner commands;
    private final String device;
    private final int port;
    private final MeshKey key;
    private final PeerAddressResolver resolver;
    private Optional<AppliedConfig> applied = Optional.empty();

    /** The configuration last applied to WireGuard, with the inputs whose change requires applying it again. */
    private record AppliedConfig(int interfaceIndex, List<String> hostAddresses, String config) {}

    MeshLink(CommandRunner commands, String device, int port, MeshKey key, Runnable onPeerResolved) {
        this.resolver = new PeerAddressResolver(onPeerResolved);
        this.commands = commands;
        this.device = device;
        this.port = port;
        this.key = key;
    }

    /** Creates the interface; falls back to {@code wireguard-go} if the kernel cannot. */
    void create() throws IOException, InterruptedException {
        try {
            String _ = commands.run("ip", "link", "add", device, "type", "wireguard");
        } catch (IOException e) {
            if (!commands.isInstalled("wireguard-go")) {
                throw e;
            }
            // In its own session the process outlives the agent, no matter how the agent is terminated.
            String _ = commands.run("setsid", "wireguard-go", device);
        }
    }

    /** Returns the largest MTU that this host's interfaces to the peers allow. */
    int localMtu(DataPath path, HostNetworkState host) throws IOException, InterruptedException {
        return host.meshMtu(RouteLookup.devices(commands, path.peers().stream()
                .flatMap(peer -> resolver.resolve(peer.endpoint()).stream())
                .map(NodeAddress::host)
                .toList()).values());
    }

    /**
     * Configures the peers, the MTU and the address, and repairs what another program has changed.
     *
     * @param deadPeers the public keys of peers whose state is to be reset
     */
    void configure(DataPath path, HostNetworkState host, int mtu, Set<String> deadPeers)
            throws IOException, InterruptedException {
        Link link = host.link(device).orElseThrow(() -> new IOException("interface " + device + " is gone"));
        AppliedConfig desired =
                new AppliedConfig(link.index(), host.hostAddresses(), config(path.peers(), KEEPALIVE_SECONDS));
        Set<String> faultyPeers = new TreeSet<>(deadPeers);
        boolean intact = applied.equals(Optional.of(desired));
        if (intact) {
            WireGuardDump actual = WireGuardDump.read(commands, device);
            faultyPeers.addAll(alteredPeers(path.peers(), actual));
            intact = actual.publicKey().equals(Base64.getEncoder().encodeToString(key.publicKey()))
                    && actual.port().equals(Integer.toString(port));
        }
        if (!intact || !faultyPeers.isEmpty()) {
            remove(faultyPeers);
            if (applied.isPresent()) {
                // Re-enabling the keep-alive sends a packet immediately, from which the peers learn this node's current
                // address.
                String _ = sync(config(path.peers(), 0));
            }
            String _ = sync(desired.config);
            applied = Optional.of(desired);
        }
        if (!link.up() || link.mtu() != mtu) {
            String _ = commands.run("ip", "link", "set", device, "mtu", Integer.toString(mtu), "up");
        }
        if (!link.addresses().contains(path.address())) {
            String _ = commands.run("ip", "-4", "addr", "flush", "dev", device);
            String _ = commands.run("ip", "addr", "replace", path.address() + "/32", "dev", device);
        }
    }

    /** Returns the public keys of the peers that are missing, foreign or set up differently. */
    private static Set<String> alteredPeers(List<Peer> peers, WireGuardDump actual) {
        Map<String, PeerSettings> desired = new HashMap<>();
        for (Peer peer : peers) {
            desired.put(peer.publicKey(), new PeerSettings(false,
                    peer.allowedIps().stream().map(AddressRange::toString).collect(Collectors.toSet()),
                    Integer.toString(KEEPALIVE_SECONDS)));
        }
        Map<String, PeerSettings> found = Maps.transformValues(actual.peers(), WireGuardDump.PeerState::settings);
        return Sets.filter(Sets.union(desired.keySet(), found.keySet()),
                publicKey -> !Objects.equals(desired.get(publicKey), found.get(publicKey)));
    }

    /** Applying the configuration would keep a peer's last handshake, and the settings that it does not mention. */
    private void remove(Set<String> publicKeys) throws IOException, InterruptedException {
        if (!publicKeys.isEmpty()) {
            log.info("Resetting {} WireGuard peers that are dead or were changed by another program",
                    publicKeys.size());
            List<String> command = new ArrayList<>(List.of("wg", "set", device));
            publicKeys.forEach(publicKey -> command.addAll(List.of("peer", publicKey, "remove")));
            String _ = commands.run("", command);
        }
    }

    private String sync(String config) throws IOException, InterruptedException {
        return commands.run(config + END_MARKER, List.of("sh", "-c", SYNC_SCRIPT, device));
    }

    private String config(List<Peer> peers, int keepalive) {
        return "[Interface]\nPrivateKey = " + key.privateKey() + "\nListenPort = " + port + "\n"
                + peers.stream().map(peer -> config(peer, keepalive)).collect(Collectors.joining());
    }

    private String config(Peer peer, int keepalive) {
        return "[Peer]\nPublicKey = " + peer.publicKey() + "\n"
                + resolver.resolve(peer.endpoint()).map(endpoint -> "Endpoint = " + endpoint + "\n").orElse("")
                + "AllowedIPs = "
                + peer.allowedIps().stream().map(AddressRange::toString).collect(Collectors.joining(", "))
                + "\nPersistentKeepalive = " + keepalive + "\n";
    }

    /**
     * Resolves the host names of peers. Caches the results and refreshes them in the background, so callers never block.
     */
    private static final class PeerAddressResolver {

        private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);

        private record CacheEntry(Optional<NodeAddress> address, long refreshedNanos) {}

        private final Map<String, CacheEntry> cache = new ConcurrentHashMap<>();
        private final Runnable onChange;

        PeerAddressResolver(Runnable onChange) {
            this.onChange = onChange;
        }

        /** Returns the endpoint with an IP address as its host; empty if the name has not been resolved yet. */
        Optional<NodeAddress> resolve(String endpoint) {
            Optional<NodeAddress> parsed = NodeAddress.parse(endpoint);
            return parsed.filter(address -> isLiteral(address.host())).or(() -> parsed.flatMap(this::cachedAddress));
        }

        private static boolean isLiteral(String host) {
            try {
                return !InetAddress.ofLiteral(host).isAnyLocalAddress();
            } catch (IllegalArgumentException e) {
                return false;
            }
        }

        private Optional<NodeAddress> cachedAddress(NodeAddress peer) {
            long now = System.nanoTime();
            CacheEntry entry =
                    cache.getOrDefault(peer.host(), new CacheEntry(Optional.empty(), now - REFRESH_INTERVAL.toNanos()));
            if (now - entry.refreshedNanos >= REFRESH_INTERVAL.toNanos()) {
                cache.put(peer.host(), new CacheEntry(entry.address, now));
                Thread.ofVirtual().name("look-up-" + peer.host()).start(() -> lookUp(peer));
            }
            return entry.address.map(address -> new NodeAddress(address.host(), peer.port()));
        }

        private void lookUp(NodeAddress peer) {
            try {
                InetSocketAddress first = peer.resolve().getFirst();
                Optional<NodeAddress> address =
                        Optional.of(new NodeAddress(first.getAddress().getHostAddress(), peer.port()));
                CacheEntry previous = cache.put(peer.host(), new CacheEntry(address, System.nanoTime()));
                if (previous == null || !previous.address.equals(address)) {
                    onChange.run();
                }
            } catch (UnknownHostException e) {
                return; // Keep the cached address.
            }
        }
    }
}
