package dev.mure.manager.lifecycle.cluster;

import com.google.protobuf.Duration;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.control.swarm.DescribeSwarm;
import dev.mure.manager.api.enrolment.RootViews;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.planning.quota.StateQuota;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateAuthority;
import dev.mure.v1.Cluster;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The managers as this manager sees them: their registration, vote and reachability and, on the leader, their
 * replication lag.
 */
public final class SwarmView implements DescribeSwarm.LocalView {

    private final String selfId;
    private final String httpAddress;
    private final RaftMember member;
    private final KnownLeader leadership;
    private final Quorum quorum;

    /**
     * @param httpAddress the address at which this manager serves remote clients; empty if there is none
     */
    public SwarmView(String selfId, String httpAddress, RaftMember member, KnownLeader leadership, Quorum quorum) {
        this.selfId = selfId;
        this.httpAddress = httpAddress;
        this.member = member;
        this.leadership = leadership;
        this.quorum = quorum;
    }

    @Override
    public GetSwarmStatusResponse describe() {
        ClusterState state = member.feed().current();
        String leaderId = leadership.leaderId().orElse("");
        Map<String, Long> lag = member.voterHealth().lag();
        ManagerHistories histories = quorum.histories();
        List<ManagerStatus> managers = markDiverged(managers(state, leaderId, lag), histories);
        GetSwarmStatusResponse.Builder response = GetSwarmStatusResponse.newBuilder()
                .setClusterId(member.identity().clusterId())
                .setLeaderId(leaderId)
                .setTerm(leadership.term())
                .addAllManagers(managers)
                .addAllDiverged(LostHistory.of(state, histories).nodes())
                .setNeeded(QuorumLoss.quorumSize((int) managers.stream().filter(ManagerStatus::getVoter).count()))
                .setOnline(
                        (int) managers.stream().filter(manager -> manager.getVoter() && manager.getReachable()).count())
                .setIndex(state.index())
                .setCertificateLifetime(certificateLifetime(state))
                .setRoot(RootViews.of(state, member.feed().now()))
                .setFeatureLevel(state.featureLevel())
                .setHostAccess(HostAccessPolicy.isEnabled(state))
                .setStateSizeBytes(state.sizeBytes())
                .setStateQuotaBytes(StateQuota.of(state).quota())
                .setHttpAddress(httpAddress);
        state.cluster().filter(Cluster::hasPruneImagesAfter)
                .ifPresent(cluster -> response.setPruneImagesAfter(cluster.getPruneImagesAfter()));
        state.cluster().filter(Cluster::hasExtendedNodeGrace)
                .ifPresent(cluster -> response.setNodeGrace(cluster.getExtendedNodeGrace()));
        state.cluster().filter(Cluster::hasLogLimits).ifPresent(_ -> response.setLogLimits(KeptLogs.limits(state)));
        member.leaderSince().ifPresent(since -> response.setLeaderSince(ProtoTime.toTimestamp(since)));
        quorum.leaderlessSince().ifPresent(since -> response.setNoLeaderSince(ProtoTime.toTimestamp(since)));
        return response.build();
    }

    private static List<ManagerStatus> markDiverged(List<ManagerStatus> managers, ManagerHistories histories) {
        List<String> diverged = histories.diverged().stream().map(ManagerHistory::getRaftPeerId).toList();
        return managers.stream()
                .map(manager -> diverged.contains(manager.getRaftPeerId())
                        ? manager.toBuilder().setDiverged(true).setReachable(false).clearLag().build()
                        : manager)
                .toList();
    }

    private static Duration certificateLifetime(ClusterState state) {
        return state.cluster()
                .filter(Cluster::hasCertificateLifetime)
                .map(Cluster::getCertificateLifetime)
                .orElseGet(() -> ProtoTime.toProto(CertificateAuthority.NODE_LIFETIME));
    }

    private List<ManagerStatus> managers(ClusterState state, String leaderId, Map<String, Long> lag) {
        Set<Voter> voters = member.voters();
        List<ManagerStatus> managers = new ArrayList<>();
        for (Node node : state.nodes()) {
            if (node.hasManager()) {
                managers.add(managerStatus(node, voters, leaderId, lag));
            }
        }
        Set<String> registeredPeerIds = managers.stream().map(ManagerStatus::getRaftPeerId).collect(Collectors.toSet());
        for (Voter voter : voters) {
            if (!registeredPeerIds.contains(voter.peerId())) {
                managers.add(ManagerStatus.newBuilder()
                        .setRaftPeerId(voter.peerId())
                        .setRaftAddress(voter.address())
                        .setVoter(true)
                        .build());
            }
        }
        managers.sort(Comparator.comparing(ManagerStatus::getNodeName).thenComparing(ManagerStatus::getRaftPeerId));
        return managers;
    }

    private ManagerStatus managerStatus(Node node, Set<Voter> voters, String leaderId, Map<String, Long> lag) {
        String peerId = node.getManager().getRaftPeerId();
        boolean self = node.getId().equals(selfId);
        Optional<Instant> unreachableSince = self ? Optional.empty() : quorum.unreachableSince(node.getId());
        ManagerStatus.Builder status = ManagerStatus.newBuilder()
                .setNodeId(node.getId())
                .setNodeName(node.getName())
                .setRaftPeerId(peerId)
                .setGrpcAddress(node.getManager().getGrpcAddress())
                .setRaftAddress(node.getManager().getRaftAddress())
                .setVoter(voters.stream().anyMatch(voter -> voter.peerId().equals(peerId)))
                .setLeader(node.getId().equals(leaderId))
                .setSelf(self)
                .setReachable(unreachableSince.isEmpty())
                .setStalled(!self && quorum.isStalled(node.getId()))
                .setMureVersion(node.getManager().getMureVersion())
                .setFeatureLevel(node.getManager().getFeatureLevel());
        unreachableSince.ifPresent(since -> status.setSilentSince(ProtoTime.toTimestamp(since)));
        Optional.ofNullable(lag.get(peerId)).ifPresent(status::setLag);
        return status.build();
    }
}
