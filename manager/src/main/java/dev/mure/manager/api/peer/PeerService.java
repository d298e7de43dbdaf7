package dev.mure.manager.api.peer;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.api.common.UnaryHandler;
import dev.mure.manager.api.control.node.Demotion;
import dev.mure.manager.api.control.trust.EncryptionKeys;
import dev.mure.manager.api.enrolment.LeaveCluster;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.api.forwarding.ReadIndex;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.AdmitManagerResponse;
import dev.mure.v1.AskAgentRequest;
import dev.mure.v1.AskAgentResponse;
import dev.mure.v1.Cluster;
import dev.mure.v1.CopyStateRequest;
import dev.mure.v1.CopyStateResponse;
import dev.mure.v1.DescribeClusterRequest;
import dev.mure.v1.DescribeClusterResponse;
import dev.mure.v1.GetDataKeysRequest;
import dev.mure.v1.GetDataKeysResponse;
import dev.mure.v1.GetReadIndexRequest;
import dev.mure.v1.GetReadIndexResponse;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.ReleaseManagerRequest;
import dev.mure.v1.ReleaseManagerResponse;
import dev.mure.v1.ReportDivergenceRequest;
import dev.mure.v1.ReportDivergenceResponse;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import dev.mure.v1.SampleStateRequest;
import dev.mure.v1.StateSample;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The gRPC service for calls between managers. Behind {@link LeaderForwarding}, leader-only methods reach this class
 * only on the leader.
 */
public final class PeerService extends PeerGrpc.PeerImplBase {

    /** Distinguishes this process from a manager that runs on a copy of its data directory. */
    public static final String PROCESS_ID = UUID.randomUUID().toString();

    /** Samples this manager's state for the leader's comparison. */
    public interface StateSamples {
        /** Blocks for a few seconds; see {@link SampleStateRequest}. */
        StateSample take(long clockMillis);
    }

    private final Decisions decisions;
    private final AppliedState state;
    private final ReadIndex readIndex;
    private final Membership membership;
    private final Supplier<KeyRing> keys;
    private final AgentQueries agents;
    private final LeaderReporter reporter;
    private final DivergenceReports divergenceReports;
    private final StateCopySender stateCopies;
    private final LeaderFailures failures;
    private final StateSamples stateSamples;

    /**
     * Creates the service of one manager.
     *
     * @param keys this manager's data keys
     * @param agents queries the agents whose sessions this manager holds
     */
    public PeerService(Decisions decisions, AppliedState state, ReadIndex readIndex, Membership membership,
            Supplier<KeyRing> keys, AgentQueries agents, LeaderReporter reporter, DivergenceReports divergenceReports,
            LeaderFailures failures, StateCopySender stateCopies, StateSamples stateSamples) {
        this.decisions = decisions;
        this.state = state;
        this.readIndex = readIndex;
        this.membership = membership;
        this.keys = keys;
        this.agents = agents;
        this.reporter = reporter;
        this.divergenceReports = divergenceReports;
        this.stateCopies = stateCopies;
        this.failures = failures;
        this.stateSamples = stateSamples;
    }

    @Override
    public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> out) {
        UnaryHandler.respond(out, () -> DescribeClusterResponse.newBuilder()
                .setClusterId(cluster().getId())
                .setRaftGroupId(membership.groupId())
                .build());
    }

    @Override
    public void getDataKeys(GetDataKeysRequest request, StreamObserver<GetDataKeysResponse> out) {
        UnaryHandler.respond(out, () -> {
            requireSameCluster(request.getClusterId(), "join");
            ClusterState now = state.current();
            return GetDataKeysResponse.newBuilder()
                    .setRing(keys.get().toProto())
                    .setUnlockKey(EncryptionKeys.requireCluster(now).getEncryption().getUnlockKey())
                    .setIndex(now.index())
                    .build();
        });
    }

    @Override
    public void admitManager(AdmitManagerRequest request, StreamObserver<AdmitManagerResponse> out) {
        UnaryHandler.respond(out, () -> {
            try {
                validate(request);
            } catch (RejectedException rejection) {
                // The joining manager gives up, so the rejection must not come from a deposed leader's state.
                return decisions.commit(Decision.rejecting(rejection), LeaderForwarding.timeLeft());
            }
            membership.admit(request, LeaderForwarding.timeLeft());
            return AdmitManagerResponse.getDefaultInstance();
        });
    }

    @Override
    public void releaseManager(ReleaseManagerRequest request, StreamObserver<ReleaseManagerResponse> out) {
        UnaryHandler.respond(out, () -> {
            requireSameCluster(request.getClusterId(), "leave");
            requireSelf(request.getNodeId());
            RequestChecks.require(!request.getRaftPeerId().isEmpty(),
                    "a manager that leaves must name its raft peer id");
            Deadline deadline = Deadline.after(LeaderForwarding.timeLeft());
            membership.removeVoter(request.getRaftPeerId(), LeaderForwarding.timeLeft());
            boolean _ = decisions.commit(deregister(request), deadline.remaining());
            return ReleaseManagerResponse.getDefaultInstance();
        });
    }

    /**
     * Removes the manager from the node list. A node that never had an agent is deleted; on any other node the agent
     * leaves as well.
     */
    private static Decision<Boolean> deregister(ReleaseManagerRequest request) {
        return (pending, now) -> {
            Optional<Node> leaving = pending.node(request.getNodeId())
                    .filter(node -> node.getManager().getRaftPeerId().equals(request.getRaftPeerId()));
            if (leaving.isEmpty()) {
                return DecisionResult.unchanged(false);
            }
            List<Mutation> mutations = new ArrayList<>();
            if (leaving.get().hasSession()) {
                mutations.addAll(Demotion.of(leaving.get()));
                mutations.addAll(LeaveCluster.start(pending, leaving.get()));
            } else {
                mutations.add(Mutation.newBuilder().setForgetNode(request.getNodeId()).build());
            }
            pending.cluster()
                    .map(cluster -> Demotion.withKeysRevoked(cluster, leaving.get(), now))
                    .ifPresent(cluster -> mutations.add(Mutation.newBuilder().setPutCluster(cluster).build()));
            return new DecisionResult<>(mutations, Optional.empty(), true);
        };
    }

    @Override
    public void getReadIndex(GetReadIndexRequest request, StreamObserver<GetReadIndexResponse> out) {
        UnaryHandler.respond(out, () -> GetReadIndexResponse.newBuilder()
                .setIndex(readIndex.confirm(LeaderForwarding.timeLeft()))
                .build());
    }

    @Override
    public void getTerm(GetTermRequest request, StreamObserver<GetTermResponse> out) {
        UnaryHandler.respond(out, () -> GetTermResponse.newBuilder()
                .setTerm(membership.term())
                .setRaftPeerId(membership.peerId())
                .setProcess(PROCESS_ID)
                .addAllStalledPeerIds(membership.stalledVoters())
                .addAllContainedFailures(failures.own())
                .setStateDifference(failures.stateDifference())
                .setFeatureLevel(FeatureLevel.CURRENT)
                .build());
    }

    @Override
    public void report(ReportRequest request, StreamObserver<ReportResponse> out) {
        UnaryHandler.respond(out, () -> {
            requireSelf(request.getManagerId());
            return reporter.commit(request, LeaderForwarding.timeLeft());
        });
    }

    @Override
    public void askAgent(AskAgentRequest request, StreamObserver<AskAgentResponse> out) {
        UnaryHandler.respond(out, () -> AskAgentResponse.newBuilder()
                .setResponse(agents.query(request.getNodeId(), request.getQuery(), LeaderForwarding.timeLeft()))
                .build());
    }

    @Override
    public void reportDivergence(ReportDivergenceRequest request, StreamObserver<ReportDivergenceResponse> out) {
        UnaryHandler.respond(out, () -> {
            RequestChecks.require(!request.getAgent().getNodeId().isEmpty(), "a refused agent must have a node id");
            divergenceReports.record(request.getAgent());
            return ReportDivergenceResponse.getDefaultInstance();
        });
    }

    @Override
    public void copyState(CopyStateRequest request, StreamObserver<CopyStateResponse> out) {
        stateCopies.open(request, out);
    }

    @Override
    public void sampleState(SampleStateRequest request, StreamObserver<StateSample> out) {
        UnaryHandler.respond(out, () -> stateSamples.take(request.getClockMillis()));
    }

    private Cluster cluster() throws RejectedException {
        return state.current()
                .cluster()
                .orElseThrow(
                        () -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                                "this cluster is not initialised yet"));
    }

    private static void requireSelf(String nodeId) throws RejectedException {
        RequestChecks.require(Caller.current().isNode(nodeId),
                "a manager may act only for itself, not for " + SpecValidation.quote(nodeId));
    }

    private void requireSameCluster(String requestedClusterId, String verb) throws RejectedException {
        String clusterId = cluster().getId();
        if (!requestedClusterId.equals(clusterId)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "the manager requests to " + verb + " cluster "
                            + SpecValidation.quote(requestedClusterId) + ", this is cluster " + clusterId);
        }
    }

    private void validate(AdmitManagerRequest request) throws RejectedException {
        requireSameCluster(request.getClusterId(), "join");
        ManagerRole role = request.getRole();
        RequestChecks.require(!request.getNodeId().isEmpty() && !role.getRaftPeerId().isEmpty()
                && !role.getRaftAddress().isEmpty() && !role.getGrpcAddress().isEmpty(),
                "a manager that joins must name its node id, raft peer id, raft address and gRPC address");
        requireSelf(request.getNodeId());
        // A voter is already stopped by its log, and released versions hang if this rejection stops them as well. A
        // voter therefore gets an error that it retries until its log stops it.
        requireUpToDate(state.current(), request, membership.isVoter(role.getRaftPeerId())
                ? RejectedException.Kind.FAILED_PRECONDITION
                : RejectedException.Kind.INVALID);
        RequestChecks.require(
                !state.current().isWorker(request.getNodeId()),
                "node " + request.getNodeId() + " is a worker: promote it with 'mure node promote "
                        + request.getNodeId()
                        + "', or join with a manager's join token");
        int newestKeyId = cluster().getEncryption().getDataKeyId();
        if (request.getDataKeyId() < newestKeyId && !membership.isVoter(role.getRaftPeerId())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "the manager has the data keys up to "
                            + request.getDataKeyId() + ", the cluster is at " + newestKeyId
                            + ": it must fetch the missing keys first");
        }
    }

    /** Rejects a manager that could not read the log, because as a voter it would be missing from every vote. */
    public static void requireUpToDate(ClusterState state, AdmitManagerRequest request, RejectedException.Kind kind)
            throws RejectedException {
        int managerLevel = request.getRole().getFeatureLevel();
        if (managerLevel < state.featureLevel()) {
            throw new RejectedException(kind, "manager " + request.getNodeName() + " has feature level " + managerLevel
                    + ", the cluster uses level " + state.featureLevel()
                    + ": install the version that the other managers run");
        }
    }
}
