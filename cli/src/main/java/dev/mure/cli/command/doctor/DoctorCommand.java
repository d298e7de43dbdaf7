package dev.mure.cli.command.doctor;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.DataDirectory;
import dev.mure.node.NetworkTools;
import dev.mure.node.NodeAddress;
import dev.mure.node.SuccessorState;
import dev.mure.node.UnresponsiveManager;
import dev.mure.v1.Consistency;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure doctor}: checks whether a host meets the requirements of a node, before or after it joins a cluster. */
public final class DoctorCommand implements Command {
    private static final int GRPC_PORT = 7370;
    private static final int RAFT_PORT = 7371;
    private static final int AGENT_PORT = 7373;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[MANAGER...]", "Check that this machine meets the requirements for a node.", "",
                "Checks the system, container engine, network prerequisites, disk, clock, rsync, restic and ports."
                        + " On a node, also"
                        + " checks that all nodes are reachable; elsewhere, the managers that you specify,"
                        + " such as 10.0.0.1. Notes a restarted agent that still waits."
                        + " Tests only TCP, not 7373/udp. Each line starts with ok, note (a"
                        + " limitation), skip (not tested) or wrong. Exits with 1 if any starts with wrong.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Path root = Path.of("/");
        HostSystem host = new HostSystem(root);
        List<Diagnosis> findings = new ArrayList<>(List.of(host.checkSystem()));
        findings.addAll(new EngineChecks(root).check());
        findings.addAll(List.of(NetworkChecks.check(root), host.checkLimits(),
                host.checkDisk(Path.of("/var/lib/mure")), host.checkClock()));
        host.checkOutboundIpv4().ifPresent(findings::add);
        findings.addAll(new VolumeToolChecks(new PackageManager(root)).check());
        List<NodeView> nodes = nodes(invocation);
        // A worker cannot list the nodes.
        boolean isNode = !nodes.isEmpty() || UnresponsiveManager.LOCAL.isServiceEnabled()
                || Files.exists(DataDirectory.defaultPath().resolve(DataDirectory.AGENT_SOCKET));
        findings.add(HostSystem.checkPort(GRPC_PORT, "client and agent connections to a manager", isNode));
        findings.add(HostSystem.checkPort(RAFT_PORT, "traffic between managers", isNode));
        findings.add(HostSystem.checkPort(AGENT_PORT, "connections to published ports", isNode));
        checkRestart(DataDirectory.defaultPath()).ifPresent(findings::add);
        for (String manager : invocation.flags().arguments()) {
            findings.add(HostSystem.checkReachable("manager", parseAddress(manager)));
        }
        nodes.stream().filter(node -> !node.getSelf()).map(NodeView::getNode)
                .forEach(node -> checkReachability(node, findings));
        nodes.stream().filter(NodeView::getSelf).forEach(node -> checkOwnAddress(node.getNode(), findings));
        if (nodes.stream().flatMap(DoctorCommand::ipAddresses).map(ip -> ip.contains(":")).distinct().count() > 1) {
            findings.add(
                    Diagnosis.note("nodes", "advertise both IPv4 and IPv6 addresses, so every machine needs both"));
        }
        if (nodes.isEmpty()) {
            findings.add(Diagnosis.skipped("nodes", "connections to the cluster's nodes, because no manager listed"
                    + " them; 'mure doctor HOST:PORT' tests one"));
        }
        findings.addAll(FirewallChecks.onHost(root).check());
        findings.add(Diagnosis.skipped("firewall", AGENT_PORT + "/udp, which service networks need between all nodes,"
                + " and connections from other machines to this one"));
        findings.forEach(finding -> print(finding, invocation));
        return findings.stream().allMatch(Diagnosis::isOk) ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Reports an agent that has been restarted, and has not taken over from its predecessor yet. */
    private static Optional<Diagnosis> checkRestart(Path dataDirectory) {
        return SuccessorState.read(Path.of("/var/lib/mure-agent"))
                .or(() -> SuccessorState.read(dataDirectory.resolve("agent")))
                .filter(_ -> DataDirectory.isLocked(dataDirectory, SuccessorState.LOCK))
                .map(state -> Diagnosis.note("agent", state.describe()));
    }

    /** Returns the cluster's nodes, even without a leader; empty if this host is not in a cluster. */
    private static List<NodeView> nodes(Invocation invocation) {
        try {
            return invocation.client()
                    .call(ListNodesRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build(),
                            ListNodesResponse.getDefaultInstance())
                    .getNodesList();
        } catch (CommandException e) {
            return List.of();
        }
    }

    private static NodeAddress parseAddress(String manager) {
        return NodeAddress.parse(manager)
                .or(() -> NodeAddress.parseHost(manager).map(host -> new NodeAddress(host, GRPC_PORT)))
                .orElseThrow(
                        () -> new CliUsageException(
                                "invalid value \"" + manager + "\" for MANAGER: expected HOST[:PORT]"));
    }

    private static void checkReachability(Node node, List<Diagnosis> findings) {
        for (String address : List.of(node.getManager().getGrpcAddress(), node.getManager().getRaftAddress(),
                node.getDescription().getTrafficAddress())) {
            NodeAddress.parse(address)
                    .ifPresent(parsed -> findings.add(HostSystem.checkReachable(node.getName(), parsed)));
        }
    }

    /** Tests only the manager: behind NAT, an agent need not reach its own address. */
    private static void checkOwnAddress(Node node, List<Diagnosis> findings) {
        NodeAddress.parse(node.getManager().getGrpcAddress())
                .map(address -> HostSystem.checkReachable(node.getName(), address))
                .ifPresent(result -> findings.add(result.isOk()
                        ? result
                        : new Diagnosis(result.subject(), result.message(), "if its address has changed, 'mure help"
                                + " operating' has the steps; if it is behind NAT, see 'mure help install'")));
    }

    private static Stream<String> ipAddresses(NodeView view) {
        return Stream
                .of(view.getNode().getManager().getGrpcAddress(), view.getNode().getDescription().getTrafficAddress())
                .flatMap(address -> NodeAddress.parse(address).stream()).map(NodeAddress::host)
                .filter(NodeAddress::isIp);
    }

    private static void print(Diagnosis finding, Invocation invocation) {
        String status = finding.status().name().toLowerCase(Locale.ROOT);
        invocation.out().append("%-6s %-11s %s".formatted(status, finding.subject(), finding.message()))
                .append(finding.isOk() ? "" : "; " + finding.remedy()).append('\n');
    }

    /** Checks the tools and kernel features that agents need for service networks. */
    static final class NetworkChecks {

        private NetworkChecks() {}

        /**
         * Checks the host.
         *
         * @param root the root of the host's file system
         */
        static Diagnosis check(Path root) {
            NetworkTools tools = new NetworkTools(root);
            boolean kernelHasWireGuard = tools.kernelHasWireGuard();
            Map<String, String> packages = new LinkedHashMap<>();
            packages.put("ip", "iproute2");
            packages.put("nft", "nftables");
            packages.put("wg", "wireguard-tools");
            packages.put("conntrack", "conntrack");
            if (!kernelHasWireGuard) {
                packages.put("wireguard-go", "wireguard-go");
            }
            packages.keySet().removeIf(program -> tools.find(program).isPresent());
            if (!packages.isEmpty()) {
                return new Diagnosis("networks",
                        "service networks require " + String.join(", ", packages.keySet()),
                        new PackageManager(root).installCommand(packages.values()));
            }
            return kernelHasWireGuard || Files.exists(root.resolve("dev/net/tun"))
                    ? Diagnosis.ok("networks", "the tools for service networks are installed")
                    : new Diagnosis("networks", "the kernel has neither WireGuard nor /dev/net/tun", "modprobe tun");
        }
    }
}
