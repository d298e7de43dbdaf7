package dev.mure.manager;

import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.ExplainCalls;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.control.StreamCalls;
import dev.mure.manager.api.control.event.EventWatches;
import dev.mure.manager.api.control.importing.ImportCalls;
import dev.mure.manager.api.control.node.LeaveActions;
import dev.mure.manager.api.control.node.LeaveSwarm;
import dev.mure.manager.api.control.node.NodeCalls;
import dev.mure.manager.api.control.node.NodeViews;
import dev.mure.manager.api.control.object.DomainCalls;
import dev.mure.manager.api.control.object.FileCalls;
import dev.mure.manager.api.control.object.ImageCalls;
import dev.mure.manager.api.control.object.NetworkCalls;
import dev.mure.manager.api.control.object.VolumeCalls;
import dev.mure.manager.api.control.overview.ClusterWatches;
import dev.mure.manager.api.control.service.ServiceCalls;
import dev.mure.manager.api.control.service.ServiceWatches;
import dev.mure.manager.api.control.stack.StackCalls;
import dev.mure.manager.api.control.swarm.DescribeSwarm;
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
import dev.mure.manager.api.metrics.DomainMetrics;
import dev.mure.manager.api.metrics.HealthMetrics;
import dev.mure.manager.api.metrics.Metrics;
import dev.mure.manager.api.metrics.ProposalMetrics;
import dev.mure.manager.api.metrics.RaftMetrics;
import dev.mure.manager.api.metrics.RequestMetrics;
import dev.mure.manager.api.metrics.SessionMetrics;
import dev.mure.manager.api.metrics.StateMetrics;
import dev.mure.manager.api.metrics.TrafficMetrics;
import dev.mure.manager.api.metrics.UsageMetrics;
import dev.mure.manager.api.peer.AgentQueryRouter;
import dev.mure.manager.api.peer.LeaderReporter;
import dev.mure.manager.api.peer.PeerService;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.api.streams.BlobRelay;
import dev.mure.manager.lifecycle.cluster.FeatureLevelQuery;
import dev.mure.manager.lifecycle.cluster.FeedAppliedState;
import dev.mure.manager.lifecycle.cluster.GrpcTermProbe;
import dev.mure.manager.lifecycle.cluster.PeerHealthMonitor;
import dev.mure.manager.lifecycle.cluster.RaftMembership;
import dev.mure.manager.lifecycle.cluster.RaftView;
import dev.mure.manager.lifecycle.cluster.ReachableLeader;
import dev.mure.manager.lifecycle.cluster.SwarmView;
import dev.mure.manager.lifecycle.join.MembershipWatcher;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.unlock.Autolock;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.FeatureLevelGate;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.replication.leader.TermDecisions;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.node.DataDirectory;
import dev.mure.node.RandomId;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.trust.enrolment.CredentialRenewal;
import dev.mure.trust.enrolment.UnknownKeyException;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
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

/** Wires the components of a manager around its Raft member: leader tasks, APIs, dispatcher and servers. */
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
    /** Channels without a client certificate. */
    private final ManagerChannels anonymousChannels;
    private final Supplier<List<String>> otherManagers;
    private final TermDecisions leadership = new TermDecisions();
    private final LeaderChangeSignal leaderChanges = new LeaderChangeSignal();
    private final LeaderTasks leaderTasks;
    private final PeerHealthMonitor peerHealth;
    private final Autolock autolock;
    private final CompletableFuture<Void> departed = new CompletableFuture<>();
    private volatile boolean leaving;
    private volatile boolean demoted;
    private final ServiceWatches watches;
    private final EventWatches events;
    private final ClusterWatches overview;
    private final Dispatcher dispatcher;
    private final GrpcServer grpc;
    private final InProcessChannel inProcess;
    private final HttpApiServer http;
    private final CredentialRenewal renewal;
    private final MembershipWatcher membershipWatcher;
    private volatile boolean stopping;
    private final Thread renewalThread = Thread.ofVirtual().name("certificate-renewal").unstarted(this::runRenewal);

    /**
     * @param otherManagers supplies HOST:PORT of the other known managers
     */
    ManagerServer(ManagerOptions options, DataDirectory directory, NodeTls tls, DataKeys keys, RaftMember member,
            ManagerChannels channels, Supplier<List<String>> otherManagers, SecureRandom random) throws IOException {
        this.member = member;
        this.channels = channels;
        this.otherManagers = otherManagers;
        anonymousChannels = new ManagerChannels(GrpcTls.anonymousClient(tls), System::nanoTime);
        String nodeId = tls.credentials().identity().nodeId();
        IdSource ids = () -> RandomId.next(random);
        Metrics metrics = new Metrics();
        ProposalMetrics proposals = new ProposalMetrics(metrics, leadership, System::nanoTime);
        RouteAcks routeAcks = new RouteAcks();
        autolock = new Autolock(member.feed(), keys);
        FeedAppliedState state = new FeedAppliedState(member.feed());
        GrpcTermProbe termProbe = new GrpcTermProbe(member.feed(), channels);
        Decisions decisions = new FeatureLevelGate(leadership,
                new FeatureLevelQuery(member.peerId(), member::voters, member.feed(), termProbe));
        peerHealth = new PeerHealthMonitor(member.peerId(), member::voters, member::leaderPeerId,
                () -> member.timeUntilSilentFor(PeerHealthMonitor.MAX_SILENCE), member.feed(), termProbe,
                this::onLeaderKnownChanged);
        RaftView raft = new RaftView(member, member.readBarrier(termProbe));
        CallLogger callLogger = new CallLogger(new RequestMetrics(metrics), System::nanoTime);
        LeaderClient leader = new LeaderClient(nodeId, raft, state, channels);
        LeaderReads reads =
                new LeaderReads(leadership, raft, leader, leaderChanges, state, peerHealth, LEADER_WAIT_TIMEOUT);
        watches = new ServiceWatches(state, reads, peerHealth);
        overview = new ClusterWatches(nodeId, reads, raft, peerHealth, ClusterWatches.REFRESH_INTERVAL);
        events = new EventWatches(state, reads, InstantSource.system());
        RaftMembership membership = new RaftMembership(member, decisions);
        LeaveSwarm leaveSwarm =
                new LeaveSwarm(releaseRequest(nodeId, member), new LocalLeaveActions(),
                        leadership.withoutConfirmation(), state, leader,
                        peerHealth);
        LeaderReporter reporter = new LeaderReporter(leadership.withoutConfirmation(), leader, routeAcks);
        dispatcher =
                new Dispatcher(nodeId, state, new ReachableLeader(raft, peerHealth), reporter, ids, System::nanoTime);
        AgentQueryRouter agents = new AgentQueryRouter(nodeId, state, dispatcher, channels);
        AgentStreams streams = new AgentStreams(nodeId, state, agents, ids);
        UsageQuery usage = new UsageQuery(state, agents, System::nanoTime);
        TrafficQuery traffic = new TrafficQuery(agents, System::nanoTime);
        leaderTasks = new LeaderTasks(member, leadership, ids,
                new NewCluster(directory, options.name(), options.autolock(), random), proposals::instrument, keys,
                leaderChanges, routeAcks, traffic::count, random);
        Forecaster forecaster = new Forecaster(decisions);
        ServerServiceDefinition control = ServerInterceptors.intercept(withForwarding(callLogger, leader,
                ControlMethods.of(
                        decisions, reads,
                        new ServiceCalls(forecaster, reads, ids, state::nowMillis, watches, agents),
                        new ImportCalls(ids, state::nowMillis),
                        new StackCalls(decisions, reads, ids, state::nowMillis, agents),
                        new FileCalls(ids),
                        new VolumeCalls(),
                        new UsageCalls(state, usage, traffic),
                        new NetworkCalls(ids, state),
                        new ImageCalls(state, streams),
                        new DomainCalls(InstantSource.system()),
                        new NodeCalls(decisions, forecaster, new NodeViews(nodeId, raft, leader, peerHealth), raft,
                                membership,
                                leaveSwarm),
                        new SwarmCalls(reads, raft, leaveSwarm,
                                new DescribeSwarm(leader,
                                        new SwarmView(nodeId, options.httpAddress(), member, raft, peerHealth))),
                        new TrustCalls(decisions, state::nowMillis, new JoinTokens(nodeId, random),
                                new ClientCertificates(random, InstantSource.system()),
                                new EncryptionKeys(keys::ring, random)),
                        new StreamCalls(state, streams), events, overview,
                        new ExplainCalls(reads, state::nowMillis, peerHealth))),
                new RequestLimits());
        ServerServiceDefinition peer = withForwarding(callLogger, leader,
                new PeerService(decisions, state, raft, membership, keys::ring, dispatcher, reporter).bindService());
        EnrolmentService enrolmentService = new EnrolmentService(decisions, random, InstantSource.system());
        ServerServiceDefinition enrolment = withForwarding(callLogger, leader, enrolmentService.bindService());
        AccessControl access = new AccessControl(state, InstantSource.system(), System::nanoTime);
        grpc = new GrpcServer(new InetSocketAddress(options.bindHost(), options.grpcPort()), GrpcTls.server(tls),
                access, this::notReadyReason,
                List.of(control, peer, enrolment,
                        dispatcher.service(streams::accept, new BlobRelay(state, streams)::fetch).bindService()));
        inProcess =
                new InProcessChannel(List.of(ServerInterceptors.intercept(control, AccessControl.callerFromHeader())));
        renewal = new CredentialRenewal(directory, tls,
                request -> leadership.isLeader()
                        ? enrolmentService.renewOwn(request, tls.credentials().identity())
                        : RenewalCall.send(channels.to(options.grpcAddress()), request),
                request -> leadership.isLeader()
                        ? enrolmentService.renewOwn(request, tls.credentials().identity())
                        : reissueViaOtherManager(nodeId, request),
                root -> {
                    if (leadership.isLeader()) {
                        enrolmentService.confirmOwn(root, tls.credentials().identity());
                    } else {
                        ConfirmationCall.send(channels.to(options.grpcAddress()), root);
                    }
                }, random);
        membershipWatcher = new MembershipWatcher(nodeId, state, renewal::setDesired);
        HttpAuthentication authentication = new HttpAuthentication(access);
        http = new HttpApiServer(new HttpApiServer.Socket(options.socketPath(), options.socketGroup()),
                options.httpPort().map(port -> new HttpApiServer.Tcp(new InetSocketAddress(options.bindHost(), port),
                        tls.serverContext())),
                HttpTimeouts.DEFAULT,
                List.of(new ConnectBridge(inProcess, authentication, HttpTimeouts.DEFAULT),
                        new DockerApiHandler(inProcess, authentication, new DockerApi(random), HttpTimeouts.DEFAULT),
                        new HealthHandler(this::notReadyReason), new MetricsHandler("/metrics", () -> metrics),
                        new MetricsHandler("/metrics/usage",
                                () -> TrafficMetrics.addTo(UsageMetrics.ofTotals(usage.measureAll().totals()),
                                        traffic.report(state.current(), state.current().services()).totals())),
                        new MetricsHandler("/metrics/usage/tasks",
                                () -> UsageMetrics.ofTasks(usage.measureAll().tasks().toList()))));
        registerMetrics(metrics);
    }

    /**
     * Requests a certificate from the other managers in order, without presenting one. This manager's own server is
     * unusable while its certificate is not valid, as are the servers of other managers that have no valid certificate
     * yet.
     */
    private CertificateEnroller.IssuedCertificate reissueViaOtherManager(String nodeId, byte[] request)
            throws IOException {
        String lastFailure = "no other manager is known";
        for (String manager : otherManagers.get()) {
            try {
                return ReissueCall.send(anonymousChannels.to(manager), nodeId, request);
            } catch (UnknownKeyException e) {
                throw e;
            } catch (IOException e) {
                lastFailure = manager + ": " + e.getMessage();
            }
        }
        throw new IOException(lastFailure);
    }

    /**
     * Returns a future that completes with the reason when the cluster rejects a replacement for this manager's invalid
     * certificate.
     */
    CompletableFuture<String> keyRejected() {
        return renewal.keyRejected();
    }

    private void registerMetrics(Metrics metrics) {
        HealthMetrics.register(metrics, this::notReadyReason);
        RaftMetrics.register(metrics, member);
        StateMetrics.register(metrics, member.feed()::current);
        StateMetrics.registerDisk(metrics, member);
        DomainMetrics.register(metrics, member.feed()::current, InstantSource.system());
        SessionMetrics.register(metrics, dispatcher);
        metrics.registerProcessMetrics();
    }

    private static ReleaseManagerRequest releaseRequest(String nodeId, RaftMember member) {
        return ReleaseManagerRequest.newBuilder()
                .setClusterId(member.identity().clusterId())
                .setNodeId(nodeId)
                .setRaftPeerId(member.peerId())
                .build();
    }

    private void runRenewal() {
        try {
            renewal.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private ServerServiceDefinition withForwarding(CallLogger callLogger, LeaderClient leader,
            ServerServiceDefinition service) {
        return ServerInterceptors.interceptForward(service, callLogger,
                new LeaderForwarding(leadership, leader, leaderChanges, peerHealth, LEADER_WAIT_TIMEOUT));
    }

    void start() throws IOException {
        member.addLeadershipListener(leaderTasks);
        member.addLeadershipListener(new RaftEventRelay(peerHealth, dispatcher));
        dispatcher.start();
        grpc.start();
        peerHealth.start();
        http.start();
        renewalThread.start();
        membershipWatcher.start();
        autolock.start();
    }

    /**
     * Shuts down in an order that leaves no caller waiting. Leadership is transferred first, while the servers still
     * forward requests to the next leader. Then the servers stop after completing the requests in flight, then the
     * background work, and Raft last. A concurrent call blocks until the shutdown is complete.
     */
    synchronized void stop() throws InterruptedException {
        if (stopping) {
            return;
        }
        log.info("Manager shutting down");
        stopping = true;
        grpc.setServing(false);
        transferLeadership();
        membershipWatcher.close();
        renewalThread.interrupt();
        autolock.close();
        watches.close();
        events.close();
        overview.close();
        dispatcher.close();
        http.stop(SHUTDOWN_GRACE);
        inProcess.close();
        grpc.stop(SHUTDOWN_GRACE);
        leadership.endTerm();
        peerHealth.close();
        channels.close();
        anonymousChannels.close();
        member.close();
    }

    /** Shuts down because the node was demoted, and rejects a request to leave that is in flight. */
    void stopAfterDemotion() throws InterruptedException {
        demoted = true;
        stop();
    }

    private void transferLeadership() throws InterruptedException {
        if (member.openTerm().isPresent() && member.voters().size() > 1) {
            leadership.drain(COMMIT_DRAIN_TIMEOUT);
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
            return member.openTerm().isPresent() ? member.checkRemoval(member.peerId()) : Optional.empty();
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
        dispatcher.checkLeader();
    }

    /** Returns the reason why this manager cannot serve; empty if it is ready. */
    private Optional<String> notReadyReason() {
        return new Readiness(stopping, member.isVoter(member.peerId()), peerHealth.lossReason(),
                peerHealth.leaderlessSince(),
                member.commitIndex() - member.feed().logIndex()).notReadyReason();
    }
}
