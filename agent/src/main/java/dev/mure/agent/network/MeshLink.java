package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Peer;
import dev.mure.agent.network.HostNetworkState.Link;
import dev.mure.node.AddressRange;
import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The interface of WireGuard through which this node reaches the others. */
final class MeshLink {

    /** Keeps firewalls between nodes open, and has a node that was started anew tell the others so at once. */
    private static final int KEEPALIVE_SECONDS = 25;

    static final String COMPLETE = "# complete";
    /** An agent that is killed before it has said anything would leave an interface without key and peers, until it is back. */
    static final String SYNC = "config=$(cat); case $config in *'" + COMPLETE
            + "') printf '%s\\n' \"$config\" | wg syncconf \"$0\" /dev/stdin ;; esac";

    private final CommandRunner commands;
    private final String device;
    private final int port;
    private final MeshKey key;
    private final PeerAddressResolver places = new PeerAddressResolver();
    private Optional<Told> told = Optional.empty();

    /** What WireGuard was told last, and when it would have to be told again. */
    private record Told(int index, List<String> ownAddresses, String config) {}

    MeshLink(CommandRunner commands, String device, int port, MeshKey key) {
        this.commands = commands;
        this.device = device;
        this.port = port;
        this.key = key;
    }

    /** Makes it if it is not there. */
    void make() throws IOException, InterruptedException {
        try {
            String _ = commands.run("ip", "link", "add", device, "type", "wireguard");
        } catch (IOException e) {
            if (!commands.has("wireguard-go")) {
                throw e;
            }
            // In a session of its own it outlives the agent, whoever ends that.
            String _ = commands.run("setsid", "wireguard-go", device);
        }
    }

    /**
     * Tells it who is where, and how large packets may be.
     *
     * @return that size
     */
    int set(DataPath path, HostNetworkState machine) throws IOException, InterruptedException {
        Link link = machine.link(device).orElseThrow(() -> new IOException("interface " + device + " is gone"));
        Told now = new Told(link.index(), machine.ownAddresses(), config(path.peers(), KEEPALIVE_SECONDS));
        if (!told.equals(Optional.of(now))) {
            if (told.isPresent()) {
                // With a keepalive that is new it sends something at once, from which others learn where this node is now.
                String _ = sync(config(path.peers(), 0));
            }
            String _ = sync(now.config);
            told = Optional.of(now);
        }
        int mtu = machine.meshMtu(path.peers().stream()
                .flatMap(peer -> places.of(peer.place()).stream())
                .map(NodeAddress::host)
                .toList());
        if (!link.up() || link.mtu() != mtu) {
            String _ = commands.run("ip", "link", "set", device, "mtu", Integer.toString(mtu), "up");
        }
        if (!link.addresses().contains(path.address())) {
            String _ = commands.run("ip", "-4", "addr", "flush", "dev", device);
            String _ = commands.run("ip", "addr", "replace", path.address() + "/32", "dev", device);
        }
        return mtu;
    }

    private String sync(String config) throws IOException, InterruptedException {
        return commands.run(config + COMPLETE, List.of("sh", "-c", SYNC, device));
    }

    private String config(List<Peer> peers, int keepalive) {
        return "[Interface]\nPrivateKey = " + key.secret() + "\nListenPort = " + port + "\n"
                + peers.stream().map(peer -> config(peer, keepalive)).collect(Collectors.joining());
    }

    private String config(Peer peer, int keepalive) {
        return "[Peer]\nPublicKey = " + peer.key() + "\n"
                + places.of(peer.place()).map(place -> "Endpoint = " + place + "\n").orElse("")
                + "AllowedIPs = "
                + peer.ranges().stream().map(AddressRange::toString).collect(Collectors.joining(", "))
                + "\nPersistentKeepalive = " + keepalive + "\n";
    }
}
