package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.DrainSurvey;
import dev.mure.manager.api.control.EventWatches;
import dev.mure.manager.api.control.ExplainCalls;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.ManagerObserver;
import dev.mure.manager.api.control.StreamCalls;
import dev.mure.manager.api.control.importing.ImportCalls;
import dev.mure.manager.api.control.node.LeaveActions;
import dev.mure.manager.api.control.node.LeaveSwarm;
import dev.mure.manager.api.control.node.NodeCalls;
import dev.mure.manager.api.control.node.NodeViews;
import dev.mure.manager.api.control.object.DomainCalls;
import dev.mure.manager.api.control.object.FileCalls;
import dev.mure.manager.api.control.object.ImageCalls;
import dev.mure.manager.api.control.object.NetworkCalls;
import dev.mure.manager.api.control.object.ReceiverCalls;
import dev.mure.manager.api.control.object.VolumeBackupCalls;
import dev.mure.manager.api.control.object.VolumeCalls;
import dev.mure.manager.api.control.object.VolumeMoveCalls;
import dev.mure.manager.api.control.overview.ClusterWatches;
import dev.mure.manager.api.control.service.ServiceCalls;
import dev.mure.manager.api.control.service.ServiceWatches;
import dev.mure.manager.api.control.stack.StackCalls;
import dev.mure.manager.api.control.swarm.DescribeSwarm;
import dev.mure.manager.api.control.swarm.LostHistoryCalls;
import dev.mure.manager.api.control.swarm.ReadinessCalls;
import dev.mure.manager.api.control.swarm.SwarmCalls;
import dev.mure.manager.api.control.trust.ClientCertificates;
import dev.mure.manager.api.control.trust.EncryptionKeys;
import dev.mure.manager.api.control.trust.JoinTokens;
import dev.mure.manager.api.control.trust.TrustCalls;
import dev.mure.manager.api.control.usage.TrafficQuery;
import dev.mure.manager.api.control.usage.UsageCalls;
import dev.mure.manager.api.control.usage.UsageQuery;
import dev.mure.manager.api.enrolment.EnrolmentService;
import dev.mure.manager.api.forwarding.LeaderChangeSignal;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.api.forwarding.LeaderReads;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.api.forwarding.ReadIndex;
import dev.mure.manager.api.grpc.AccessControl;
import dev.mure.manager.api.grpc.GrpcServer;
import dev.mure.manager.api.grpc.RequestLimits;
import dev.mure.manager.api.peer.LeaderReporter;
import dev.mure.manager.api.peer.PeerService;
import dev.mure.manager.api.peer.StateCopySender;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Cluster;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReleaseManagerRequest;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.StateSample;
import io.grpc.ManagedChannel;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A manager with the real gRPC server and services, on top of a fake state and a fake leader loop. */
public final class InMemoryManager implements AutoCloseable {

    public static final String CLUSTER_ID = "0cluster00000000000000000";

    /** The data keys that all instances share. */
    public static final KeyRing KEYS = KeyRing.generate(CLUSTER_ID, 2, new Random(3));

    /** The CA of the cluster to which all instances belong. */
    public static final TestTrust TRUST = new TestTrust(CLUSTER_ID);

    public final String id;
    public final ResponseBudget budget = new ResponseBudget(32 << 20, Duration.ofSeconds(60));
    public final FakeState state;
    public final ImmediateDecisions decisions;
    private final RouteAcks routeAcks = new RouteAcks();
    public final FakeLeadership leadership = new FakeLeadership();
    public final FakeQuorum quorum = new FakeQuorum();
    public final LeaderFailures failures = new LeaderFailures(() -> leadership.leader.map(_ -> "fake-peer"));
    public final FakeLeaveActions leaveActions;
    public final DivergenceReports divergenceReports =
            new DivergenceReports(() -> 1, () -> Duration.ZERO, System::nanoTime);
    public final PeerHistories histories;
    public final ByteString keyDigest;
    public final Set<String> voters = ConcurrentHashMap.newKeySet();
    public final List<AdmitManagerRequest> admitted = new ArrayList<>();
    public final LeaderClient leaderClient;
    public final LeaderReporter reporter;
    public final ServiceWatches watches;
    public final EventWatches events;
    public final ClusterWatches overview;
    public final List<ServerServiceDefinition> services;
    private final ManagerChannels channels;
    private final GrpcServer server;

    /** Handles agent queries. By default every query fails, as if no agent were connected. */
    public volatile AgentQueries agents = (nodeId, query, timeout) -> {
        throw Status.UNAVAILABLE.withDescription("no agent of " + nodeId).asException();
    };

    private AgentResponse queryAgent(String nodeId, AgentQuery query, Duration timeout)
            throws StatusException, InterruptedException {
        return agents.query(nodeId, query, timeout);
    }

    /** Reports the leader that the test sets. */
    public static final class FakeLeadership implements KnownLeader {
        public volatile Optional<String> leader = Optional.empty();

        @Override
        public Optional<String> leaderId() {
            return leader;
        }

        @Override
        public long term() {
            return 7;
        }

        @Override
        public boolean isInContactWith(String nodeId) {
            return !nodeId.equals("silent");
        }
    }

    private final class FakeMember implements PeerHistories.Member {
        @Override
        public String peerId() {
            return id + "-1";
        }

        @Override
        public ClusterState state() {
            return state.current();
        }

        @Override
        public boolean isReplaying() {
            return false;
        }

        @Override
        public boolean hasLeader() {
            return leadership.leader.isPresent();
        }

        @Override
        public boolean isVoter(String peerId) {
            return voters.contains(peerId);
        }

        @Override
        public boolean isRecoveryPending() {
            return false;
        }

        @Override
        public void pingPeers() {}
    }

    /** Records the actions of a manager that leaves the cluster. */
    public static final class FakeLeaveActions implements LeaveActions {
        public volatile boolean started;
        public volatile boolean demoted;
        public volatile boolean last;
        public volatile Optional<String> rejectionReason = Optional.empty();
        public volatile Runnable onHandOver = () -> {};
        public final List<String> calls = new CopyOnWriteArrayList<>();

        @Override
        public void markLeaving() {
            started = true;
        }

        @Override
        public boolean isDemoted() {
            return demoted;
        }

        @Override
        public boolean isLastVoter() {
            return last;
        }

        @Override
        public Optional<String> reasonToStay() {
            return rejectionReason;
        }

        @Override
        public void transferLeadership() {
            calls.add("hand over");
            onHandOver.run();
        }

        @Override
        public void scheduleExit() {
            calls.add("end");
        }
    }

    /** Reports the quorum status that the test sets. */
    public static final class FakeQuorum implements Quorum {
        public volatile Optional<String> lost = Optional.empty();
        public volatile Optional<Instant> leaderlessSince = Optional.empty();
        /** The error with which removing a voter is rejected; empty to allow removals. */
        public volatile String removalError = "";
        public volatile Runnable onLossCheck = () -> {};

        @Override
        public Optional<String> lossReason() {
            onLossCheck.run();
            return lost;
        }

        @Override
        public Optional<Instant> leaderlessSince() {
            return leaderlessSince;
        }

        @Override
        public boolean isStalled(String nodeId) {
            return nodeId.equals("stalled");
        }

        @Override
        public Optional<Instant> unreachableSince(String nodeId) {
            return nodeId.equals("silent") ? Optional.of(Instant.EPOCH) : Optional.empty();
        }
    }

    /** Starts a manager that listens on a free loopback port. Requests wait up to {@code timeout} for a leader. */
    public InMemoryManager(String id, FakeState state, Duration timeout) throws IOException {
        this(id, state, timeout, 0);
    }

    public InMemoryManager(String id, FakeState state, Duration leaderTimeout, int port) throws IOException {
        this.id = id;
        this.state = state;
        NodeTls tls = new NodeTls(TRUST.credentials(id, NodeRole.MANAGER));
        keyDigest = ByteString.copyFrom(tls.credentials().keyDigest());
        channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
        decisions = new ImmediateDecisions(state);
        leaderClient = new LeaderClient(id, leadership, state, channels);
        reporter = new LeaderReporter(decisions, leaderClient, routeAcks);
        ReadIndex readIndex = timeout -> {
            if (!decisions.isLeader()) {
                throw new NotLeadingException("told so by the test");
            }
            return state.current().index();
        };
        LeaderChangeSignal leaderChanges = new LeaderChangeSignal();
        LeaderReads reads =
                new LeaderReads(decisions, readIndex, leaderClient, leaderChanges, state, quorum, leaderTimeout);
        watches = new ServiceWatches(state, reads, quorum, 3);
        ManagerObserver observer = new ManagerObserver(quorum, failures, () -> false);
        overview = new ClusterWatches(id, reads, leadership, observer, Duration.ofMillis(20));
        events = new EventWatches(state, reads, quorum, InstantSource.system());
        AtomicInteger nextId = new AtomicInteger();
        IdSource ids = () -> "%025d".formatted(nextId.incrementAndGet());
        Membership membership = new Membership() {
            @Override
            public Set<String> stalledVoters() {
                return Set.of();
            }

            @Override
            public String groupId() {
                return "group";
            }

            @Override
            public String peerId() {
                return "fake-peer";
            }

            @Override
            public long term() {
                return 7;
            }

            @Override
            public void admit(AdmitManagerRequest request, Duration timeout) {
                admitted.add(request);
            }

            @Override
            public List<String> votersOf(String nodeId) {
                return voters.stream().filter(peer -> peer.startsWith(nodeId + "-")).toList();
            }

            @Override
            public boolean isVoter(String raftPeerId) {
                return voters.contains(raftPeerId);
            }

            @Override
            public void removeVoter(String raftPeerId, Duration timeout) throws RejectedException {
                if (!quorum.removalError.isEmpty()) {
                    throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, quorum.removalError);
                }
                voters.remove(raftPeerId);
            }
        };
        leaveActions = new FakeLeaveActions();
        histories = new PeerHistories(new FakeMember(), System::nanoTime);
        LeaveSwarm leave = new LeaveSwarm(ReleaseManagerRequest.newBuilder().setClusterId(CLUSTER_ID).setNodeId(id)
                .setRaftPeerId(id + "-1").build(), leaveActions, decisions, state, leaderClient, quorum);
        AgentStreams streams = new AgentStreams(id, state, this::queryAgent, ids);
        Forecaster forecaster = new Forecaster(decisions);
        ServerServiceDefinition control = ControlMethods.of(decisions, reads,
                new ServiceCalls(forecaster, reads, ids, state::nowMillis, watches, this::queryAgent),
                new StackCalls(decisions, reads, ids, state::nowMillis, this::queryAgent),
                new FileCalls(reads, ids, this::queryAgent), new VolumeCalls(),
                new VolumeMoveCalls(reads::stale, ids, this::queryAgent),
                new NetworkCalls(ids, state), new ImageCalls(state, streams),
                new UsageCalls(state, new UsageQuery(state, this::queryAgent, () -> state.nowMillis() * 1_000_000),
                        new TrafficQuery(this::queryAgent, () -> state.nowMillis() * 1_000_000)),
                new VolumeBackupCalls(reads, ids, this::queryAgent),
                new ImportCalls(ids, state::nowMillis), new DomainCalls(InstantSource.system()),
                new ReceiverCalls(decisions),
                new NodeCalls(decisions, forecaster, new NodeViews(id, leadership, leaderClient, quorum), leadership,
                        membership, leave, new DrainSurvey(this::queryAgent, reads::stale)),
                new ReadinessCalls(this::queryAgent,
                        new DescribeSwarm(leaderClient, GetSwarmStatusResponse::getDefaultInstance), state::nowMillis),
                new SwarmCalls(reads, leadership, leave, new DescribeSwarm(leaderClient,
                        () -> GetSwarmStatusResponse.newBuilder().setClusterId("seen by " + id).build())),
                new TrustCalls(decisions, state::nowMillis, new JoinTokens(id, new Random(1)),
                        new ClientCertificates(TRUST.random, InstantSource.system()),
                        new EncryptionKeys(() -> KEYS, new Random(2))),
                new StreamCalls(state, streams, leadership), events, overview,
                new LostHistoryCalls(decisions, state, leaderClient, quorum, histories, divergenceReports),
                new ExplainCalls(reads, state::nowMillis, observer, this::queryAgent));
        PeerService peer = new PeerService(decisions, state, readIndex, membership,
                () -> KEYS, this::queryAgent, reporter, divergenceReports, failures, new StateCopySender(_ -> {
                    throw new IOException("this manager has no log");
                }), _ -> StateSample.getDefaultInstance());
        LeaderForwarding forwarding =
                new LeaderForwarding(decisions, leaderClient, leaderChanges, quorum, leaderTimeout);
        services = List.of(ServerInterceptors.intercept(control, forwarding, new RequestLimits()),
                ServerInterceptors.intercept(peer, forwarding),
                ServerInterceptors.intercept(
                        new EnrolmentService(decisions, TRUST.random, InstantSource.system()), forwarding));
        server = new GrpcServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), GrpcTls.server(tls),
                new AccessControl(state, InstantSource.system(), System::nanoTime), budget, Optional::empty, services);
        server.start();
    }

    public String address() {
        return "127.0.0.1:" + server.port();
    }

    /** Opens a channel to this manager, authenticated with its own certificate. */
    public ManagedChannel connect() {
        return connectAs(id);
    }

    /** Opens a channel to this manager, authenticated as the given manager. */
    public ManagedChannel connectAs(String managerId) {
        NodeTls node = new NodeTls(TRUST.credentials(managerId, NodeRole.MANAGER));
        return NettyChannelBuilder.forTarget("dns:///" + address()).sslContext(GrpcTls.client(node)).build();
    }

    public int openWatches() {
        return watches.open();
    }

    /** Creates the cluster, with this manager as its leader. */
    public void initialise() {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER_ID).setEpoch(1).setTrust(TRUST.toClusterTrust()))
                .build());
        registerManager(this);
        leadership.leader = Optional.of(id);
    }

    /** Adds a manager and its gRPC address to the state. */
    public void registerManager(InMemoryManager other) {
        state.apply(
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder()
                                .setId(other.id)
                                .setName("host-" + other.id)
                                .setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder()
                        .setSetManagerRole(SetManagerRole.newBuilder()
                                .setNodeId(other.id)
                                .setRole(ManagerRole.newBuilder()
                                        .setRaftPeerId(other.id + "-1")
                                        .setGrpcAddress(other.address())
                                        .setFeatureLevel(FeatureLevel.CURRENT)))
                        .build());
    }

    @Override
    public void close() {
        watches.close();
        events.close();
        overview.close();
        server.close();
        channels.close();
    }
}
