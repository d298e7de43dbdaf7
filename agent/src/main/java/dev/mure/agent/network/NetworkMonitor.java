package dev.mure.agent.network;

import com.google.protobuf.TextFormat;
import dev.mure.agent.network.KernelConfigurator.Applied;
import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.ForwardChains;
import dev.mure.node.firewall.Ruleset;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the network faults of this host that the agent cannot prevent. Read-only. */
final class NetworkMonitor {

    private static final Logger log = LoggerFactory.getLogger(NetworkMonitor.class);

    static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    /** Keeps the replicated state linear in the number of nodes when none reaches any other. */
    private static final int MAX_REPORTED_PEERS = 20;

    private final CommandRunner commands;
    private final String meshDevice;
    private final EngineRules engineRules;
    private final PeerReachability peers = new PeerReachability();
    private List<HostCondition> lastFirewallSample = List.of();
    private List<HostCondition> firewallConditions = List.of();
    private List<HostCondition> peerConditions = List.of();
    private boolean warned;
    private volatile List<HostCondition> conditions = List.of();

    NetworkMonitor(CommandRunner commands, String meshDevice, EngineRules.Engine engine) {
        this.commands = commands;
        this.meshDevice = meshDevice;
        this.engineRules = new EngineRules(commands, engine);
    }

    /** Returns the result of the last check. Thread-safe. */
    List<HostCondition> conditions() {
        return conditions;
    }

    /**
     * Checks the firewall and the peers. A check that fails keeps its previous result.
     *
     * @param applied empty until the cluster has had a network
     * @param readyNodes the nodes that are expected to respond
     * @return the public keys of the {@linkplain PeerReachability#takeDeadPeers dead peers}
     */
    List<String> check(Optional<Applied> applied, List<MeshNode> readyNodes, long nowNanos)
            throws InterruptedException {
        try {
            checkFirewall(applied.map(NetworkMonitor::bridgeAddresses).orElse(Map.of()));
        } catch (IOException e) {
            logFailure(e);
        }
        try {
            checkPeers(applied.map(state -> state.table().mesh()).orElse(Mesh.getDefaultInstance()), readyNodes,
                    nowNanos);
        } catch (IOException e) {
            logFailure(e);
        }
        List<HostCondition> current = Stream.concat(firewallConditions.stream(), peerConditions.stream()).toList();
        if (!current.equals(conditions)) {
            log.warn("Network conditions changed: {}",
                    current.stream().map(TextFormat.printer().emittingSingleLine(true)::printToString).toList());
            conditions = current;
        }
        return peers.takeDeadPeers(nowNanos);
    }

    private void checkFirewall(Map<String, String> bridges) throws IOException, InterruptedException {
        Ruleset ruleset = Ruleset.read(commands::run);
        List<HostCondition> sample = new ArrayList<>();
        List<ChainName> dropping = new ArrayList<>(ForwardChains.findDropping(ruleset, meshDevice, bridges));
        if (engineRules.areMissing(ruleset)) {
            sample.add(HostCondition.newBuilder()
                    .setEngineRulesMissing(HostCondition.EngineRulesMissing.getDefaultInstance())
                    .build());
            // The engine's own drop policy survives `iptables -F`, and is part of the same fault.
            dropping.remove(ChainName.IPTABLES_FORWARD);
        }
        boolean outbound = ForwardChains.dropsOutbound(ruleset);
        if (outbound && !dropping.contains(ChainName.IPTABLES_FORWARD)) {
            dropping.add(ChainName.IPTABLES_FORWARD);
        }
        for (ChainName chain : dropping) {
            sample.add(HostCondition.newBuilder()
                    .setDroppingChain(HostCondition.DroppingChain.newBuilder()
                            .setFamily(chain.family())
                            .setTable(chain.table())
                            .setName(chain.name())
                            .setOutbound(outbound && chain.equals(ChainName.IPTABLES_FORWARD)))
                    .build());
        }
        // A single sample may have caught a firewall or the engine in the middle of a reload.
        firewallConditions = sample.stream().filter(lastFirewallSample::contains).toList();
        lastFirewallSample = sample;
    }

    private static Map<String, String> bridgeAddresses(Applied applied) {
        Map<String, String> addresses = new HashMap<>();
        for (DataPath.Bridge bridge : applied.path().bridges()) {
            if (applied.bridges().contains(bridge.device())) {
                addresses.put(bridge.device(), bridge.gateway());
            }
        }
        return addresses;
    }

    private void checkPeers(Mesh mesh, List<MeshNode> readyNodes, long nowNanos)
            throws IOException, InterruptedException {
        boolean inUse = mesh.getNetworksCount() > 0 && mesh.getNodesCount() > 1;
        WireGuardDump dump = inUse ? WireGuardDump.read(commands, meshDevice) : WireGuardDump.parse("");
        List<String> unreachable = peers.update(readyNodes, dump, nowNanos);
        if (unreachable.isEmpty()) {
            peerConditions = List.of();
            return;
        }
        peerConditions = List.of(HostCondition.newBuilder()
                .setUnreachablePeers(HostCondition.UnreachablePeers.newBuilder()
                        .addAllNodeIds(unreachable.stream().limit(MAX_REPORTED_PEERS).toList()))
                .build());
    }

    private void logFailure(IOException e) {
        if (!warned) {
            warned = true;
            log.warn("Network check failed: {}", e.getMessage());
        }
        log.debug("Network check failed", e);
    }
}
