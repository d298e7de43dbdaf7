package dev.mure.manager.planning.explain.cluster;

import com.google.protobuf.Timestamp;
import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.node.NodeAddress;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds and describes the problems that a manager observes among the managers. */
public final class ManagerCauses {

    private ManagerCauses() {}

    public static List<Cause> ofCluster(ClusterState state, ManagerObservations managers) {
        List<Cause> causes = new ArrayList<>();
        managers.movedSoleManagerId().flatMap(state::node).ifPresent(node -> causes.add(moved(node, recover(node))));
        LostHistory lost = LostHistory.of(state, managers.histories());
        if (!lost.isEmpty()) {
            causes.add(LostHistoryText.cause(lost));
        } else {
            // Lost history would explain a difference, and has its own steps.
            StateDifferenceCauses.of(state, managers.stateDifference()).ifPresent(causes::add);
        }
        // A diverged manager has no leader only because it is diverged.
        if (lost.prevailingManager().isEmpty()) {
            Optional<Timestamp> since = managers.leaderlessSince().map(ProtoTime::toTimestamp);
            leaderless(managers).ifPresent(cause -> causes.add(cause.setSince(since)));
        }
        managers.invalidRootDates().ifPresent(validity -> causes.add(rootNotValid(validity)));
        return causes;
    }

    private static Optional<Cause> leaderless(ManagerObservations managers) {
        if (managers.quorumLost().isPresent()) {
            return Optional.of(new Cause(ProblemKind.QUORUM_LOST, Urgency.URGENCY_BROKEN, managers.quorumLost().get(),
                    () -> new Advice("start the missing managers again", "systemctl start mure-manager")));
        }
        return managers.leaderlessSince().map(since -> new Cause(ProblemKind.NO_LEADER, Urgency.URGENCY_BROKEN,
                "the cluster has had no leader since " + since,
                () -> new Advice("wait a moment; if no leader is elected, check the managers", "mure swarm status")));
    }

    /** The cluster's root certificate is expired or not yet valid. */
    private static Cause rootNotValid(String validity) {
        String detail = "nodes still trust each other; curl and other programs don't trust managers";
        return new Cause(ProblemKind.ROOT_OUT_OF_TIME, Urgency.URGENCY_BROKEN,
                "its root certificate is valid only from " + validity + ": a clock was wrong when it was created",
                () -> new Advice("rotate it once the managers' clocks are correct", "mure swarm ca --rotate"))
                .addDetails(() -> List.of(detail));
    }

    public static Optional<Cause> of(ClusterState state, Node node, ManagerObservations managers) {
        Instant since = managers.unreachableSince().get(node.getId());
        if (since == null || isDiverged(node, managers)) {
            return Optional.empty();
        }
        Cause cause = managers.stalled().contains(node.getId())
                ? stalled(node)
                : newHost(node).map(host -> moved(node, rejoin(state, node, host, managers)))
                        .orElseGet(() -> unreachable(node, since));
        return Optional.of(cause.setSince(ProtoTime.toTimestamp(since)).setKey(ProblemKeys.outage(node.getId())));
    }

    private static boolean isDiverged(Node node, ManagerObservations managers) {
        return managers.histories().conflicting().stream()
                .anyMatch(peer -> peer.getRaftPeerId().equals(node.getManager().getRaftPeerId())
                        && !History.hasAccepted(managers.histories().own(), peer));
    }

    /** A manager does not respond, and the others continue without it. */
    private static Cause unreachable(Node node, Instant since) {
        return new Cause(ProblemKind.MANAGER_SILENT, Urgency.URGENCY_BROKEN,
                "its manager has been unreachable since " + since.truncatedTo(ChronoUnit.SECONDS),
                () -> new Advice("on " + node.getName() + ", start it again", "systemctl start mure-manager"));
    }

    /** A manager runs, but its log stays behind the leader's. */
    private static Cause stalled(Node node) {
        return new Cause(ProblemKind.MANAGER_STALLED, Urgency.URGENCY_BROKEN,
                "its manager runs but does not advance, and so does not count for the quorum",
                () -> new Advice("on " + node.getName() + ", check the disk, that the leader can reach "
                        + node.getManager().getRaftAddress() + ", and the manager's log",
                        "journalctl -u mure-manager -n 30 --no-pager"));
    }

    /** Returns the IP address of the node's connected agent, unless its manager advertises the same one or a name. */
    private static Optional<String> newHost(Node node) {
        return NodeAddress.parse(node.getDescription().getTrafficAddress())
                .filter(address -> NodeSessions.isConnected(node) && address.hasExternalIpOtherThan(managerHost(node)))
                .map(NodeAddress::host);
    }

    private static String managerHost(Node node) {
        return NodeAddress.parse(node.getManager().getGrpcAddress()).map(NodeAddress::host).orElse("");
    }

    private static Cause moved(Node node, Advice advice) {
        return new Cause(ProblemKind.MANAGER_MOVED, Urgency.URGENCY_BROKEN,
                "the manager of " + node.getName() + " is unreachable at " + managerHost(node) + ", and its machine "
                        + newHost(node).map(host -> "now has the address " + host).orElse("does not have that address"),
                () -> advice)
                .addDetails(() -> List.of("if " + managerHost(node) + " is still right, check instead that the manager"
                        + " runs; behind NAT, see 'mure help install'"));
    }

    private static Advice rejoin(ClusterState state, Node node, String host, ManagerObservations managers) {
        if (managers.quorumLost().isPresent()) {
            return new Advice("give it its old address back: moving a manager needs a quorum", "mure help operating");
        }
        // Only the leader tells a node its role.
        String others = state.nodes().stream().filter(peer -> peer.hasManager() && !peer.getId().equals(node.getId()))
                .map(peer -> peer.getManager().getGrpcAddress()).sorted().collect(Collectors.joining(","));
        String name = ShellQuoting.quote(NodeReference.of(state, node));
        return new Advice("demote it; on " + node.getName() + ", set '--advertise " + host + " --join "
                + others + "' in /etc/mure/manager.env and run 'systemctl restart"
                + " mure-manager'; then run 'mure node promote " + name + "' here", "mure node demote " + name);
    }

    private static Advice recover(Node node) {
        return new Advice("on " + node.getName() + ", move the manager; then, within five minutes, replace "
                + managerHost(node) + " in /etc/mure/*.env on every machine and restart its services",
                "systemctl stop mure-manager && mure manager recover --force-new-cluster --advertise "
                        + newHost(node).orElse("ADDRESS") + " && systemctl start mure-manager");
    }
}
