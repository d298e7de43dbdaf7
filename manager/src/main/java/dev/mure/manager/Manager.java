package dev.mure.manager;

import dev.mure.manager.doors.control.ControlMethods;
import dev.mure.manager.doors.control.ExplainCalls;
import dev.mure.manager.doors.control.Forecasts;
import dev.mure.manager.doors.control.StreamCalls;
import dev.mure.manager.doors.control.arrival.ImportCalls;
import dev.mure.manager.doors.control.event.EventWatches;
import dev.mure.manager.doors.control.node.Departure;
import dev.mure.manager.doors.control.node.LeaveSwarm;
import dev.mure.manager.doors.control.node.NodeCalls;
import dev.mure.manager.doors.control.node.NodeViews;
import dev.mure.manager.doors.control.object.FileCalls;
import dev.mure.manager.doors.control.object.NetworkCalls;
import dev.mure.manager.doors.control.object.VolumeCalls;
import dev.mure.manager.doors.control.overview.ClusterWatches;
import dev.mure.manager.doors.control.service.ServiceCalls;
import dev.mure.manager.doors.control.service.ServiceWatches;
import dev.mure.manager.doors.control.stack.StackCalls;
import dev.mure.manager.doors.control.swarm.DescribeSwarm;
import dev.mure.manager.doors.control.swarm.SwarmCalls;
import dev.mure.manager.doors.control.trust.ClientCertificates;
import dev.mure.manager.doors.control.trust.EncryptionKeys;
import dev.mure.manager.doors.control.trust.JoinTokens;
import dev.mure.manager.doors.control.trust.TrustCalls;
import dev.mure.manager.doors.control.usage.UsageCalls;
import dev.mure.manager.doors.control.usage.UsageSurvey;
import dev.mure.manager.doors.dispatcher.Dispatcher;
import dev.mure.manager.doors.docker.DockerApi;
import dev.mure.manager.doors.enrolment.EnrolmentService;
import dev.mure.manager.doors.forwarding.LeaderForwarding;
import dev.mure.manager.doors.forwarding.LeaderLink;
import dev.mure.manager.doors.forwarding.LeaderNews;
import dev.mure.manager.doors.forwarding.LeaderReads;
import dev.mure.manager.doors.forwarding.ManagerChannels;
import dev.mure.manager.doors.grpc.AccessControl;
import dev.mure.manager.doors.grpc.CallLog;
import dev.mure.manager.doors.grpc.GrpcDoor;
import dev.mure.manager.doors.grpc.RequestLimits;
import dev.mure.manager.doors.http.ConnectBridge;
import dev.mure.manager.doors.http.DockerDoor;
import dev.mure.manager.doors.http.DoorCallers;
import dev.mure.manager.doors.http.HealthPage;
import dev.mure.manager.doors.http.HttpDoor;
import dev.mure.manager.doors.http.MetricsPage;
import dev.mure.manager.doors.http.OwnCalls;
import dev.mure.manager.doors.metrics.HealthMetrics;
import dev.mure.manager.doors.metrics.Metrics;
import dev.mure.manager.doors.metrics.ProposalMetrics;
import dev.mure.manager.doors.metrics.RaftMetrics;
import dev.mure.manager.doors.metrics.RequestMetrics;
import dev.mure.manager.doors.metrics.SessionMetrics;
import dev.mure.manager.doors.metrics.StateMetrics;
import dev.mure.manager.doors.metrics.UsageMetrics;
import dev.mure.manager.doors.peer.AskedAgents;
import dev.mure.manager.doors.peer.LeaderReports;
import dev.mure.manager.doors.peer.PeerService;
import dev.mure.manager.doors.streams.AgentStreams;
import dev.mure.manager.life.cluster.FeedState;
import dev.mure.manager.life.cluster.LeaderWithinReach;
import dev.mure.manager.life.cluster.ManagerPulse;
import dev.mure.manager.life.cluster.ManagerSurvey;
import dev.mure.manager.life.cluster.PeerTerms;
import dev.mure.manager.life.cluster.RaftMembership;
import dev.mure.manager.life.cluster.RaftView;
import dev.mure.manager.life.cluster.SwarmView;
import dev.mure.manager.life.joining.NewCluster;
import dev.mure.manager.life.joining.OwnMembership;
import dev.mure.manager.life.start.ManagerOptions;
import dev.mure.manager.life.unlocking.Autolock;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.LevelledDecisions;
import dev.mure.manager.replication.leader.TakenRoutes;
import dev.mure.manager.replication.leader.TermDecisions;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.vault.DataKeys;
import dev.mure.manager.state.limits.Patience;
import dev.mure.node.DataFolder;
import dev.mure.node.RandomId;
import dev.mure.trust.CredentialRenewal;
import dev.mure.trust.Enrolment;
import dev.mure.trust.NodeTls;
import dev.mure.trust.UnknownKeyException;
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

/** The parts of a manager around its Raft member, put together: leader, APIs, dispatcher, doors. */
final class Manager {

    private static final Logger log = LoggerFactory.getLogger(Manager.class);

    /** How long a request waits for a leader: several elections. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Duration HAND_OVER = Duration.ofSeconds(2);
    private static final Duration SUCCESSOR_BEGINS = Duration.ofSeconds(1);
    private static final Duration LAST_COMMITS = Duration.ofMillis(500);
    /** In which the answer to the client that made this manager leave gets out. */
    private static final Duration LAST_ANSWER = Duration.ofMillis(300);
    private static final Duration LAST_CALLS = Duration.ofSeconds(1);

    private final RaftMember member;
    private final ManagerChannels channels;
    /** On which this manager shows no certificate. */
    private final ManagerChannels unshown;
    private final Supplier<List<String>> others;
    private final TermDecisions leadership = new TermDecisions();
    private final LeaderNews news = new LeaderNews();
    private final LeaderDuties duties;
    private final ManagerPulse pulse;
    private final Autolock autolock;
    private final CompletableFuture<Void> departed = new CompletableFuture<>();
    private volatile boolean leaving;
    private final ServiceWatches watches;
    private final EventWatches events;
    private final ClusterWatches overview;
    private final Dispatcher dispatcher;
    private final GrpcDoor grpc;
    private final OwnCalls own;
    private final HttpDoor http;
    private final CredentialRenewal renewal;
    private final OwnMembership standing;
    private volatile boolean stopping;
    private final Thread renewing = Thread.ofVirtual().name("certificate-renewal").unstarted(this::renew);

    /** @param others HOST:PORT of the other managers, as far as they are known */
    Manager(ManagerOptions options, DataFolder folder, NodeTls tls, DataKeys keys, RaftMember member,
            ManagerChannels channels, Supplier<List<String>> others, SecureRandom random) throws IOException {
        this.member = member;
        this.channels = channels;
        this.others = others;
        unshown = new ManagerChannels(GrpcTls.unshown(tls), System::nanoTime);
        String nodeId = tls.credentials().identity().nodeId();
        IdSource ids = () -> RandomId.next(random);
        Metrics metrics = new Metrics();
        ProposalMetrics proposals = new ProposalMetrics(metrics, leadership, System::nanoTime);
        TakenRoutes routes = new TakenRoutes();
        duties = new LeaderDuties(member, leadership, ids,
                new NewCluster(folder, options.name(), options.autolock(), random), proposals::measured, keys, news,
                routes);
        autolock = new Autolock(member.feed(), keys);
        FeedState state = new FeedState(member.feed());
        PeerTerms terms = new PeerTerms(member.feed(), channels);
        Decisions decisions = new LevelledDecisions(leadership,
                new ManagerSurvey(member.peerId(), member::voters, member.feed(), terms));
        pulse = new ManagerPulse(member.peerId(), member::voters, member::leaderPeerId, member.feed(), terms,
                this::leaderKnown);
        RaftView raft = new RaftView(member, member.readBarrier(terms));
        CallLog calls = new CallLog(new RequestMetrics(metrics), System::nanoTime);
        LeaderLink leader = new LeaderLink(nodeId, raft, state, channels);
        LeaderReads reads = new LeaderReads(leadership, raft, leader, news, state, pulse, PATIENCE);
        watches = new ServiceWatches(state, reads, pulse);
        overview = new ClusterWatches(nodeId, reads, raft, pulse, ClusterWatches.BEAT);
        events = new EventWatches(state, reads, InstantSource.system());
        RaftMembership membership = new RaftMembership(member, decisions);
        LeaveSwarm departure =
                new LeaveSwarm(releaseOf(nodeId, member), new WayOut(), leadership, state, leader, pulse);
        dispatcher = new Dispatcher(nodeId, state, new LeaderWithinReach(raft, pulse),
                new LeaderReports(leadership, leader, routes), ids, System::nanoTime);
        AskedAgents agents = new AskedAgents(nodeId, state, dispatcher, channels);
        AgentStreams streams = new AgentStreams(nodeId, state, agents, ids);
        UsageSurvey usage = new UsageSurvey(state, agents, System::nanoTime);
        Forecasts forecasts = new Forecasts(decisions);
        ServerServiceDefinition control = ServerInterceptors.intercept(forwarding(calls, leader, ControlMethods.of(
                decisions, reads,
                new ServiceCalls(forecasts, reads, ids, state::nowMillis, watches, agents),
                new ImportCalls(ids, state::nowMillis),
                new StackCalls(decisions, reads, ids, state::nowMillis, agents),
                new FileCalls(ids),
                new VolumeCalls(),
                new UsageCalls(state, usage),
                new NetworkCalls(ids, state),
                new NodeCalls(decisions, forecasts, new NodeViews(nodeId, raft, leader, pulse), raft, membership,
                        departure),
                new SwarmCalls(reads, raft, departure,
                        new DescribeSwarm(leader, new SwarmView(nodeId, options.httpAddress(), member, raft, pulse))),
                new TrustCalls(decisions, state::nowMillis, new JoinTokens(nodeId, random),
                        new ClientCertificates(random, InstantSource.system()),
                        new EncryptionKeys(keys::ring, random)),
                new StreamCalls(state, streams), events, overview,
                new ExplainCalls(reads, state::nowMillis, pulse))), new RequestLimits());
        ServerServiceDefinition peer = forwarding(calls, leader,
                new PeerService(decisions, state, raft, membership, keys::ring, dispatcher, routes).bindService());
        EnrolmentService signing = new EnrolmentService(decisions, random, InstantSource.system());
        ServerServiceDefinition enrolment = forwarding(calls, leader, signing.bindService());
        AccessControl access = new AccessControl(state, InstantSource.system(), System::nanoTime);
        grpc = new GrpcDoor(new InetSocketAddress(options.bindHost(), options.grpcPort()), GrpcTls.server(tls),
                access, this::obstacle,
                List.of(control, peer, enrolment, dispatcher.service(streams::arrived).bindService()));
        own = new OwnCalls(List.of(ServerInterceptors.intercept(control, AccessControl.named())));
        renewal = new CredentialRenewal(folder, tls,
                request -> leadership.leading()
                        ? signing.renewOwn(request, tls.credentials().identity())
                        : RenewalCall.on(channels.to(options.grpcAddress()), request),
                request -> leadership.leading()
                        ? signing.renewOwn(request, tls.credentials().identity())
                        : byAnotherManager(nodeId, request),
                root -> {
                    if (leadership.leading()) {
                        signing.confirmOwn(root, tls.credentials().identity());
                    } else {
                        ConfirmationCall.on(channels.to(options.grpcAddress()), root);
                    }
                }, random);
        standing = new OwnMembership(nodeId, state, renewal::want);
        DoorCallers callers = new DoorCallers(access);
        http = new HttpDoor(new HttpDoor.Socket(options.socketPath(), options.socketGroup()),
                options.httpPort().map(port -> new HttpDoor.Tcp(new InetSocketAddress(options.bindHost(), port),
                        tls.callersContext())),
                Patience.USUAL,
                List.of(new ConnectBridge(own, callers, Patience.USUAL),
                        new DockerDoor(own, callers, new DockerApi(random), Patience.USUAL),
                        new HealthPage(this::obstacle), new MetricsPage("/metrics", () -> metrics),
                        new MetricsPage("/metrics/usage", () -> UsageMetrics.ofSums(usage.ofAll().sums())),
                        new MetricsPage("/metrics/usage/tasks",
                                () -> UsageMetrics.ofTasks(usage.ofAll().tasks().toList()))));
        measure(metrics);
    }

    /** Its own door does not take a certificate that is not good now, nor do those of others that have none yet. */
    private Enrolment.Signed byAnotherManager(String nodeId, byte[] request) throws IOException {
        String why = "no other manager is known";
        for (String manager : others.get()) {
            try {
                return ReissueCall.on(unshown.to(manager), nodeId, request);
            } catch (UnknownKeyException e) {
                throw e;
            } catch (IOException e) {
                why = manager + ": " + e.getMessage();
            }
        }
        throw new IOException(why);
    }

    /** Completed, with the reason, when the cluster gives this manager no other certificate for the one that is not good now. */
    CompletableFuture<String> disowned() {
        return renewal.disowned();
    }

    private void measure(Metrics metrics) {
        HealthMetrics.add(metrics, this::obstacle);
        RaftMetrics.add(metrics, member);
        StateMetrics.add(metrics, member.feed()::current);
        StateMetrics.addDisk(metrics, member);
        SessionMetrics.add(metrics, dispatcher);
        metrics.addProcess();
    }

    private static ReleaseManagerRequest releaseOf(String nodeId, RaftMember member) {
        return ReleaseManagerRequest.newBuilder()
                .setClusterId(member.identity().clusterId())
                .setNodeId(nodeId)
                .setRaftPeerId(member.peerId())
                .build();
    }

    private void renew() {
        try {
            renewal.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private ServerServiceDefinition forwarding(CallLog calls, LeaderLink leader, ServerServiceDefinition service) {
        return ServerInterceptors.interceptForward(service, calls,
                new LeaderForwarding(leadership, leader, news, pulse, PATIENCE));
    }

    void start() throws IOException {
        member.onLeadership(duties);
        dispatcher.start();
        grpc.start();
        pulse.start();
        http.start();
        renewing.start();
        standing.start();
        autolock.start();
    }

    /**
     * Ends everything in an order that leaves nobody waiting: leadership is handed over first, while the doors still pass requests on to
     * the next leader; then the doors close, once they have answered what is under way; then the work ends, then Raft. Who calls it a
     * second time waits until that is done.
     */
    synchronized void stop() throws InterruptedException {
        if (stopping) {
            return;
        }
        log.info("This manager stops");
        stopping = true;
        grpc.healthy(false);
        handOver();
        standing.close();
        renewing.interrupt();
        autolock.close();
        watches.close();
        events.close();
        overview.close();
        dispatcher.close();
        http.stop(LAST_CALLS);
        own.close();
        grpc.stop(LAST_CALLS);
        leadership.end();
        pulse.close();
        channels.close();
        unshown.close();
        member.close();
    }

    private void handOver() throws InterruptedException {
        if (member.openTerm().isPresent() && member.voters().size() > 1) {
            leadership.drain(LAST_COMMITS);
            long decided = member.feed().current().index();
            boolean handedOver = member.handOver(HAND_OVER);
            log.info("Leadership is {}", handedOver ? "handed over" : "left to an election");
            if (handedOver) {
                awaitSuccessor(decided);
            }
        }
    }

    /** Until the next leader has decided something: its first commit may need this manager's vote, and ending takes the processor from it. */
    private void awaitSuccessor(long decided) throws InterruptedException {
        try {
            var _ = member.feed().awaitIndex(decided + 1, SUCCESSOR_BEGINS);
        } catch (TimeoutException e) {
            log.info("The next leader has decided nothing within {} ms", SUCCESSOR_BEGINS.toMillis());
        }
    }

    /** Completed when this manager has left its cluster, so that the process should end. */
    CompletableFuture<Void> departed() {
        return departed;
    }

    /** Whether somebody asked it to leave, by this process, so that it may be about to. */
    boolean isLeaving() {
        return leaving;
    }

    /** Out of the cluster. */
    private final class WayOut implements Departure {

        @Override
        public void begin() {
            leaving = true;
        }

        @Override
        public boolean last() {
            return member.isVoter(member.peerId()) && member.voters().size() == 1;
        }

        @Override
        public Optional<String> obstacle() throws InterruptedException {
            return member.openTerm().isPresent() ? member.removalObstacle(member.peerId()) : Optional.empty();
        }

        @Override
        public void handOver() throws InterruptedException {
            Manager.this.handOver();
        }

        @Override
        public void end() {
            var _ = departed.completeOnTimeout(null, LAST_ANSWER.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void leaderKnown(boolean known) {
        grpc.healthy(known && obstacle().isEmpty());
    }

    /** Why this manager can't serve. */
    private Optional<String> obstacle() {
        return new Readiness(stopping, member.isVoter(member.peerId()), pulse.lost(), pulse.leaderlessSince(),
                member.commitIndex() - member.feed().logIndex()).obstacle();
    }
}
