package dev.mure.manager;

import dev.mure.features.MureVersion;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.DrainSurvey;
import dev.mure.manager.api.control.EventWatches;
import dev.mure.manager.api.control.ExplainCalls;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.ManagerObserver;
import dev.mure.manager.api.control.StreamCalls;
import dev.mure.manager.api.control.StreamHeartbeats;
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
import dev.mure.manager.api.dispatcher.Dispatcher;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.manager.api.enrolment.EnrolmentService;
import dev.mure.manager.api.forwarding.LeaderChangeSignal;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.api.forwarding.LeaderReads;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.api.grpc.AccessControl;
import dev.mure.manager.api.grpc.CallLogger;
import dev.mure.manager.api.grpc.GrpcServer;
import dev.mure.manager.api.grpc.RequestLimits;
import dev.mure.manager.api.http.ConnectBridge;
import dev.mure.manager.api.http.DockerApiHandler;
import dev.mure.manager.api.http.HealthHandler;
import dev.mure.manager.api.http.HttpApiServer;
import dev.mure.manager.api.http.HttpAuthentication;
import dev.mure.manager.api.http.InProcessChannel;
import dev.mure.manager.api.http.MetricsHandler;
import dev.mure.manager.api.metrics.CapacityMetrics;
import dev.mure.manager.api.metrics.DomainMetrics;
import dev.mure.manager.api.metrics.HealthMetrics;
import dev.mure.manager.api.metrics.LeaderMetrics;
import dev.mure.manager.api.metrics.Metrics;
import dev.mure.manager.api.metrics.ProblemMetrics;
import dev.mure.manager.api.metrics.RaftMetrics;
import dev.mure.manager.api.metrics.RequestMetrics;
import dev.mure.manager.api.metrics.SessionMetrics;
import dev.mure.manager.api.metrics.StateMetrics;
import dev.mure.manager.api.metrics.TrafficMetrics;
import dev.mure.manager.api.metrics.UsageMetrics;
import dev.mure.manager.api.peer.AgentQueryRouter;
import dev.mure.manager.api.peer.DivergenceReporter;
import dev.mure.manager.api.peer.LeaderReporter;
import dev.mure.manager.api.peer.PeerService;
import dev.mure.manager.api.peer.StateCopySender;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.api.streams.BlobRelay;
import dev.mure.manager.lifecycle.cluster.FeatureLevelQuery;
import dev.mure.manager.lifecycle.cluster.FeedAppliedState;
import dev.mure.manager.lifecycle.cluster.GrpcTermProbe;
import dev.mure.manager.lifecycle.cluster.HistoryAwareQuorum;
import dev.mure.manager.lifecycle.cluster.PeerHealthMonitor;
import dev.mure.manager.lifecycle.cluster.RaftMembership;
import dev.mure.manager.lifecycle.cluster.RaftView;
import dev.mure.manager.lifecycle.cluster.ReachableLeader;
import dev.mure.manager.lifecycle.cluster.StallMonitor;
import dev.mure.manager.lifecycle.cluster.StateComparer;
import dev.mure.manager.lifecycle.cluster.StateSampler;
import dev.mure.manager.lifecycle.cluster.SwarmView;
import dev.mure.manager.lifecycle.join.ManagerRenewal;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.manager.lifecycle.start.AdvertisedAddress;
import dev.mure.manager.lifecycle.start.CloneCheck;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.unlock.Autolock;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.node.ReconnectStorm;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.replication.leader.FeatureLevelGate;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.replication.leader.TermDecisions;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.LeadershipListener;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.manager.state.store.IdSource;
import dev.mure.node.DataDirectory;
import dev.mure.node.RandomId;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.ReleaseManagerRequest;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles the components of a manager around its Raft member, and starts and stops them. There are four groups, each
 * built on the ones before it: {@link ClusterAccess}, {@link AgentAccess}, the background work, and the servers.
 */
final class ManagerServer {

    private static final Logger log = LoggerFactory.getLogger(ManagerServer.class);

    /** Maximum time that a request waits for a leader: enough for several elections. */
    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SUCCESSOR_COMMIT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration COMMIT_DRAIN_TIMEOUT = Duration.ofMillis(500);
    /** Time for the response to reach the client that asked this manager to leave. */
    private static final Duration LEAVE_RESPONSE_DELAY = Duration.ofMillis(300);
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

    private final RaftMember member;
    private final ManagerChannels channels;
    private final Supplier<Boolean> hasLostAddress;
    private final SecureRandom random;
    private final String nodeId;
    private final IdSource ids;
    private final Metrics metrics = new Metrics();
    private final CallLogger callLogger = new CallLogger(new RequestMetrics(metrics), System::nanoTime);
    private final ResponseBudget budget = ResponseBudget.ofHeap();
    private final ClusterAccess cluster;
    private final AgentAccess agents;
    private final LeaderTasks leaderTasks;
    private final Autolock autolock;
    private final ManagerRenewal renewal;
    private final Thread cloneCheck;
    private final GrpcServer grpc;
    private final InProcessChannel inProcess;
    private final HttpApiServer http;
    private final CompletableFuture<Void> departed = new CompletableFuture<>();
    private volatile boolean leaving;
    private volatile boolean demoted;
    private volatile boolean stopping;

    /** Creates all components without starting them. The other managers are given as HOST:PORT. */
    ManagerServer(ManagerOptions options, DataDirectory directory, NodeTls tls, DataKeys keys, RaftMember member,
            ManagerChannels channels, Supplier<List<String>> otherManagers, SecureRandom random) throws IOException {
        this.member = member;
        this.channels = channels;
        hasLostAddress = AdvertisedAddress.lossCheck(options);
        this.random = random;
        nodeId = tls.credentials().identity().nodeId();
        ids = () -> RandomId.next(random);
        cluster = new ClusterAccess();
        agents = new AgentAccess();

        // Background work.
        leaderTasks = new LeaderTasks(member, cluster.leadership, cluster.managerLevels, ids,
                new NewCluster(directory, options.name(), options.autolock(), random),
                new LeaderMetrics(metrics, cluster.leadership, cluster.failures, System::nanoTime), keys,
                cluster.leaderChanges, agents.routeAcks, agents.divergenceReports, agents.traffic::count,
                cluster.observer, cluster.failures, cluster.raft, StateComparer.SampleSource.of(channels), random);
        autolock = new Autolock(member.feed(), keys);
        cloneCheck = CloneCheck.watch(options, nodeId, member, channels);
        EnrolmentService enrolment = new EnrolmentService(cluster.decisions, random, InstantSource.system());
        renewal = new ManagerRenewal(directory, tls, cluster.state, cluster.leadership::isLeader, enrolment,
                () -> channels.to(options.grpcAddress()), otherManagers, random);

        // The servers. The HTTP server turns its requests into calls of the Control service.
        AccessControl access = new AccessControl(cluster.state, InstantSource.system(), System::nanoTime);
        ServerServiceDefinition control = controlService(options, keys);
        grpc = new GrpcServer(new InetSocketAddress(options.bindHost(), options.grpcPort()), GrpcTls.server(tls),
                access, budget, this::notReadyReason,
                List.of(control, peerService(keys), withForwarding(enrolment.bindService()), agents.service()));
        inProcess =
                new InProcessChannel(List.of(ServerInterceptors.interceptForward(control,
                        AccessControl.callerFromHeader(), access.revocation())));
        http = httpServer(options, tls, new HttpAuthentication(access));
        registerMetrics();
    }

    /** The components that read and change the cluster's state, whichever manager is the leader. */
    private final class ClusterAccess {
        final FeedAppliedState state = new FeedAppliedState(member.feed());
        final GrpcTermProbe termProbe = new GrpcTermProbe(member.feed(), channels);
        final RaftView raft = new RaftView(member, member.readBarrier(termProbe));
        final LeaderFailures failures = new LeaderFailures(member::leaderPeerId);
        final StallMonitor stalls = new StallMonitor(member, termProbe, failures::onLeaderResponse);
        final PeerHealthMonitor peerHealth = new PeerHealthMonitor(member.peerId(), member::voters,
                member::leaderPeerId, () -> member.voterHealth().timeUntilSilentFor(PeerHealthMonitor.MAX_SILENCE),
                member.feed(), stalls, stalls::stalledSince, ManagerServer.this::onLeaderKnownChanged);
        final FeatureLevelQuery managerLevels =
                new FeatureLevelQuery(member.peerId(), member::voters, member.feed(), termProbe);
        final Quorum quorum = new HistoryAwareQuorum(peerHealth, member.histories()::current, member::voters);
        final ManagerObserver observer = new ManagerObserver(quorum, failures, hasLostAddress);
        /** Commits decisions while this manager is the leader, without a check of the features that they use. */
        final TermDecisions leadership = new TermDecisions();
        /** The same for clients' requests: only with features that all managers support. */
        final Decisions decisions = new FeatureLevelGate(leadership, managerLevels);
        final RaftMembership membership = new RaftMembership(member, decisions);
        /** Calls the leader while this manager is a follower. */
        final LeaderClient leader = new LeaderClient(nodeId, raft, state, channels);
        final LeaderChangeSignal leaderChanges = new LeaderChangeSignal();
        final LeaderReads reads =
                new LeaderReads(leadership, raft, leader, leaderChanges, state, quorum, LEADER_WAIT_TIMEOUT);
        final ServiceWatches serviceWatches = new ServiceWatches(state, reads, quorum);
        final EventWatches eventWatches = new EventWatches(state, reads, quorum, InstantSource.system());
        final ClusterWatches clusterWatches =
                new ClusterWatches(nodeId, reads, raft, observer, ClusterWatches.REFRESH_INTERVAL);
    }

    /** The components that hold the sessions of this manager's agents, and that query the agents of any manager. */
    private final class AgentAccess {
        final RouteAcks routeAcks = new RouteAcks();
        final DivergenceReports divergenceReports =
                new DivergenceReports(() -> member.voters().size(),
                        () -> ReconnectStorm.window(member.feed().current()), System::nanoTime);
        final LeaderReporter reporter =
                new LeaderReporter(cluster.leadership.withoutConfirmation(), cluster.leader, routeAcks);
        final Dispatcher dispatcher = new Dispatcher(nodeId, cluster.state,
                new ReachableLeader(nodeId, cluster.raft, cluster.peerHealth), reporter,
                new DivergenceReporter(cluster.state, divergenceReports, cluster.leader),
                local -> new AgentQueryRouter(nodeId, cluster.state, local, channels), ids, System::nanoTime);
        final AgentQueryRouter queries = new AgentQueryRouter(nodeId, cluster.state, dispatcher, channels);
        final AgentStreams streams = new AgentStreams(nodeId, cluster.state, queries, ids);
        final UsageQuery usage = new UsageQuery(cluster.state, queries, System::nanoTime);
        final TrafficQuery traffic = new TrafficQuery(queries, System::nanoTime);

        ServerServiceDefinition service() {
            return dispatcher.service(streams::accept, new BlobRelay(cluster.state, streams)::fetch).bindService();
        }
    }

    /** Builds the Control API, which serves clients. */
    private ServerServiceDefinition controlService(ManagerOptions options, DataKeys keys) {
        FeedAppliedState state = cluster.state;
        Forecaster forecaster = new Forecaster(cluster.decisions);
        ReleaseManagerRequest release = ReleaseManagerRequest.newBuilder().setClusterId(member.identity().clusterId())
                .setNodeId(nodeId).setRaftPeerId(member.peerId()).build();
        LeaveSwarm leave = new LeaveSwarm(release, new LocalLeaveActions(), cluster.leadership.withoutConfirmation(),
                state, cluster.leader, cluster.quorum);
        NodeViews nodeViews = new NodeViews(nodeId, cluster.raft, cluster.leader, cluster.quorum);
        SwarmView swarmView = new SwarmView(nodeId, options.httpAddress(), member, cluster.raft, cluster.quorum);
        DescribeSwarm describeSwarm = new DescribeSwarm(cluster.leader, swarmView);
        ServerServiceDefinition methods = ControlMethods.of(cluster.decisions, cluster.reads,
                new ServiceCalls(forecaster, cluster.reads, ids, state::nowMillis, cluster.serviceWatches,
                        agents.queries),
                new ImportCalls(ids, state::nowMillis),
                new StackCalls(cluster.decisions, cluster.reads, ids, state::nowMillis, agents.queries),
                new FileCalls(cluster.reads, ids, agents.queries),
                new VolumeCalls(),
                new VolumeMoveCalls(cluster.reads::stale, ids, agents.queries),
                new UsageCalls(state, agents.usage, agents.traffic),
                new VolumeBackupCalls(cluster.reads, ids, agents.queries),
                new NetworkCalls(ids, state),
                new ImageCalls(state, agents.streams),
                new DomainCalls(InstantSource.system()), new ReceiverCalls(cluster.decisions),
                new NodeCalls(cluster.decisions, forecaster, nodeViews, cluster.raft, cluster.membership, leave,
                        new DrainSurvey(agents.queries, cluster.reads::stale)),
                new ReadinessCalls(agents.queries, describeSwarm, state::nowMillis),
                new SwarmCalls(cluster.reads, cluster.raft, leave, describeSwarm),
                new TrustCalls(cluster.decisions, state::nowMillis, new JoinTokens(nodeId, random),
                        new ClientCertificates(random, InstantSource.system()), new EncryptionKeys(keys::ring, random)),
                new StreamCalls(state, agents.streams, cluster.raft), cluster.eventWatches, cluster.clusterWatches,
                new LostHistoryCalls(cluster.decisions, state, cluster.leader, cluster.quorum, member.histories(),
                        agents.divergenceReports),
                new ExplainCalls(cluster.reads, state::nowMillis, cluster.observer, agents.queries));
        return ServerInterceptors.intercept(withForwarding(methods), new RequestLimits(),
                new StreamHeartbeats(cluster.quorum));
    }

    /** Builds the service that the other managers call. */
    private ServerServiceDefinition peerService(DataKeys keys) {
        return withForwarding(new PeerService(cluster.decisions, cluster.state, cluster.raft, cluster.membership,
                keys::ring, agents.dispatcher, agents.reporter, agents.divergenceReports, cluster.failures,
                new StateCopySender(member::copyFor),
                new StateSampler(member.peerId(), MureVersion.CURRENT, member.feed(), StateDigest::of,
                        StateSampler.MAX_WAIT))
                .bindService());
    }

    /** Logs the service's calls, and forwards those that only the leader can handle. */
    private ServerServiceDefinition withForwarding(ServerServiceDefinition service) {
        return ServerInterceptors.interceptForward(service, callLogger, new LeaderForwarding(cluster.leadership,
                cluster.leader, cluster.leaderChanges, cluster.quorum, LEADER_WAIT_TIMEOUT));
    }

    private HttpApiServer httpServer(ManagerOptions options, NodeTls tls, HttpAuthentication authentication)
            throws IOException {
        Optional<HttpApiServer.Tcp> tcp = options.httpPort().map(
                port -> new HttpApiServer.Tcp(new InetSocketAddress(options.bindHost(), port), tls.serverContext()));
        return new HttpApiServer(new HttpApiServer.Socket(options.socketPath(), options.socketGroup()), tcp,
                HttpTimeouts.DEFAULT,
                List.of(new ConnectBridge(inProcess, authentication, budget, HttpTimeouts.DEFAULT),
                        new DockerApiHandler(inProcess, authentication, new DockerApi(random), budget,
                                HttpTimeouts.DEFAULT),
                        new HealthHandler(this::notReadyReason),
                        new MetricsHandler("/metrics", authentication, budget, () -> metrics),
                        new MetricsHandler("/metrics/usage", authentication, budget, this::usageMetrics),
                        new MetricsHandler("/metrics/usage/tasks", authentication, budget,
                                () -> UsageMetrics.ofTasks(agents.usage.measureAll().tasks().toList()))));
    }

    private Metrics usageMetrics() throws InterruptedException {
        return TrafficMetrics.addTo(UsageMetrics.ofTotals(agents.usage.measureAllNodes().totals()),
                agents.traffic.report(cluster.state.current(), cluster.state.current().services()).totals());
    }

    private void registerMetrics() {
        HealthMetrics.register(metrics, this::notReadyReason);
        RaftMetrics.register(metrics, member);
        StateMetrics.register(metrics, member.feed()::current);
        StateMetrics.registerDisk(metrics, member);
        StateMetrics.registerHistory(metrics, member);
        CapacityMetrics.register(metrics, member.feed()::current);
        ProblemMetrics.register(metrics, member.feed()::current,
                state -> new Explanations(state, cluster.state.nowMillis(), cluster.observer.observe(state)).all());
        DomainMetrics.register(metrics, member.feed()::current, InstantSource.system());
        SessionMetrics.register(metrics, agents.dispatcher);
        metrics.registerProcessMetrics();
    }

    void start() throws IOException {
        member.addLeadershipListener(leaderTasks);
        member.addLeadershipListener(new RaftEventRelay(cluster.peerHealth, agents.dispatcher));
        member.histories().addListener(agents.divergenceReports::signal);
        agents.dispatcher.start();
        grpc.start();
        cluster.peerHealth.start();
        http.start();
        renewal.start();
        autolock.start();
        cloneCheck.start();
    }

    /**
     * Shuts down in an order that leaves no caller waiting. Leadership is transferred first, while the servers still
     * forward requests to the next leader. Then the background work and the watches end, the servers stop after
     * completing the requests in flight, and Raft stops last, which also ends the leader's tasks. A concurrent call blocks until the shutdown is complete.
     */
    synchronized void stop() throws InterruptedException {
        if (stopping) {
            return;
        }
        log.info("Manager shutting down");
        stopping = true;
        grpc.setServing(false);
        transferLeadership();
        renewal.close();
        autolock.close();
        cloneCheck.interrupt();
        cluster.serviceWatches.close();
        cluster.eventWatches.close();
        cluster.clusterWatches.close();
        agents.dispatcher.close();
        http.stop(SHUTDOWN_GRACE);
        inProcess.close();
        grpc.stop(SHUTDOWN_GRACE);
        cluster.leadership.endTerm();
        cluster.peerHealth.close();
        channels.close();
        member.close();
    }

    /** Shuts down because the node was demoted, and rejects a request to leave that is in flight. */
    void stopAfterDemotion() throws InterruptedException {
        demoted = true;
        stop();
    }

    private void transferLeadership() throws InterruptedException {
        if (member.openTerm().isPresent() && member.voters().size() > 1) {
            cluster.leadership.drain(COMMIT_DRAIN_TIMEOUT);
            long lastIndex = member.feed().current().index();
            boolean transferred = member.transferLeadership(TRANSFER_TIMEOUT);
            log.info("Leadership {}", transferred ? "transferred" : "not transferred; an election will follow");
            if (transferred) {
                awaitSuccessor(lastIndex);
            }
        }
    }

    /**
     * Waits until the next leader has committed a decision: its first commit may need this manager's vote, and shutting
     * down competes with it for CPU.
     */
    private void awaitSuccessor(long lastIndex) throws InterruptedException {
        try {
            var _ = member.feed().awaitIndex(lastIndex + 1, SUCCESSOR_COMMIT_TIMEOUT);
        } catch (TimeoutException e) {
            log.info("New leader committed nothing within {} ms", SUCCESSOR_COMMIT_TIMEOUT.toMillis());
        }
    }

    /** Returns a future that completes when this manager has left its cluster and the process should exit. */
    CompletableFuture<Void> departed() {
        return departed;
    }

    /** Completes with the reason when the cluster refuses to replace this manager's invalid certificate. */
    CompletableFuture<String> keyRejected() {
        return renewal.keyRejected();
    }

    /** True if this process has received a request to leave, so the manager may be about to leave. */
    boolean isLeaving() {
        return leaving;
    }

    /** This manager's side of leaving the cluster. */
    private final class LocalLeaveActions implements LeaveActions {

        @Override
        public void markLeaving() {
            leaving = true;
        }

        @Override
        public boolean isDemoted() {
            return demoted;
        }

        @Override
        public boolean isLastVoter() {
            return member.isVoter(member.peerId()) && member.voters().size() == 1;
        }

        @Override
        public Optional<String> reasonToStay() throws InterruptedException {
            return member.openTerm().isPresent()
                    ? member.voterChanges().checkRemoval(member.peerId())
                    : Optional.empty();
        }

        @Override
        public void transferLeadership() throws InterruptedException {
            ManagerServer.this.transferLeadership();
        }

        @Override
        public void scheduleExit() {
            var _ = departed.completeOnTimeout(null, LEAVE_RESPONSE_DELAY.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void onLeaderKnownChanged(boolean known) {
        grpc.setServing(known && notReadyReason().isEmpty());
        agents.dispatcher.checkLeader();
    }

    /** Returns the reason why this manager cannot serve; empty if it is ready. */
    private Optional<String> notReadyReason() {
        return new Readiness(stopping, member.isVoter(member.peerId()), cluster.quorum.lossReason(),
                cluster.quorum.leaderlessSince(),
                member.commitIndex() - member.feed().logIndex(), cluster.quorum.isStalled(nodeId)).notReadyReason();
    }

    /** Wakes the components that sleep while the leader and the other managers are healthy. */
    private record RaftEventRelay(PeerHealthMonitor peerHealth, Dispatcher dispatcher) implements LeadershipListener {

        @Override
        public void onTermOpened(LeaderTerm term) {
            // Already handled by onLeaderFound.
        }

        @Override
        public void onTermClosed(LeaderTerm term) {
            peerHealth.wakeUp();
        }

        @Override
        public void onLeaderFound() {
            peerHealth.wakeUp();
            dispatcher.checkLeader();
        }

        @Override
        public void onConnectionClosed() {
            peerHealth.wakeUp();
        }
    }
}
