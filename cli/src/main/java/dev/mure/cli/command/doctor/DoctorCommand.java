package dev.mure.cli.command.doctor;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.UsageErrors;
import dev.mure.node.NodeAddress;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure doctor}: checks whether a host meets the requirements of a node, before or after it joins a cluster. */
public final class DoctorCommand implements Command {
    private static final int GRPC_PORT = 7370;
    private static final int RAFT_PORT = 7371;
    private static final int AGENT_PORT = 7373;
    private static final int SUBJECT_WIDTH = 12;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[MANAGER...]", "Look at this machine and say what it lacks to be a node.", "",
                "Looks at the system, the container engine, what networks need, disk, clock and ports. On a node it also tries to reach all"
                        + " other nodes; elsewhere the managers that you name, such as 10.0.0.1. Ends with 1 if something is"
                        + " wrong.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Path root = Path.of("/");
        HostSystem machine = new HostSystem(root);
        List<Diagnosis> findings = new ArrayList<>(List.of(machine.system(),
                machine.engine(Path.of("/var/run/docker.sock")), NetworkChecks.look(root), machine.limits(),
                machine.disk(Path.of("/var/lib/mure")), machine.clock()));
        List<NodeView> nodes = nodes(invocation);
        findings.add(HostSystem.port(GRPC_PORT, "a manager's clients and agents", !nodes.isEmpty()));
        findings.add(HostSystem.port(RAFT_PORT, "managers among themselves", !nodes.isEmpty()));
        findings.add(HostSystem.port(AGENT_PORT, "connections to published ports", !nodes.isEmpty()));
        for (String manager : invocation.flags().arguments()) {
            findings.add(HostSystem.reach("manager", address(manager)));
        }
        nodes.stream().filter(node -> !node.getSelf()).map(NodeView::getNode).forEach(node -> reach(node, findings));
        findings.forEach(finding -> print(finding, invocation));
        return findings.stream().allMatch(Diagnosis::isWell) ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Returns the cluster's nodes; empty if this host is not in a cluster. */
    private static List<NodeView> nodes(Invocation invocation) {
        try {
            return invocation.client()
                    .call(ListNodesRequest.getDefaultInstance(), ListNodesResponse.getDefaultInstance()).getNodesList();
        } catch (CommandException e) {
            return List.of();
        }
    }

    private static NodeAddress address(String manager) {
        return NodeAddress.parse(manager)
                .or(() -> NodeAddress.host(manager).map(host -> new NodeAddress(host, GRPC_PORT)))
                .orElseThrow(
                        () -> new UsageErrors("invalid value \"" + manager + "\" for MANAGER: expected HOST[:PORT]"));
    }

    private static void reach(Node node, List<Diagnosis> findings) {
        for (String address : List.of(node.getManager().getGrpcAddress(), node.getManager().getRaftAddress(),
                node.getDescription().getTrafficAddress())) {
            NodeAddress.parse(address).ifPresent(there -> findings.add(HostSystem.reach(node.getName(), there)));
        }
    }

    private static void print(Diagnosis finding, Invocation invocation) {
        invocation.out().append(finding.isWell() ? "ok     " : "wrong  ").append(finding.subject())
                .append(" ".repeat(Math.max(1, SUBJECT_WIDTH - finding.subject().length()))).append(finding.words())
                .append(finding.isWell() ? "" : "; " + finding.cure()).append('\n');
    }
}
