package dev.mure.manager;

import dev.mure.features.MureVersion;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.control.ManagerObserver;
import dev.mure.manager.api.forwarding.LeaderChangeSignal;
import dev.mure.manager.api.forwarding.ReadIndex;
import dev.mure.manager.api.metrics.LeaderMetrics;
import dev.mure.manager.certificates.CertificateController;
import dev.mure.manager.lifecycle.cluster.AppliedIndexQuery;
import dev.mure.manager.lifecycle.cluster.StateComparer;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.manager.lifecycle.recovery.PostRecovery;
import dev.mure.manager.notifications.NotificationMonitor;
import dev.mure.manager.notifications.NotificationSender;
import dev.mure.manager.operations.stack.StackController;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.leader.ContainedFailures;
import dev.mure.manager.replication.leader.ContainedPlanning;
import dev.mure.manager.replication.leader.DataKeyConfirmation;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.DivergenceRecorder;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.replication.leader.DomainMonitor;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.LeaderLoop;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.LostManagerDetector;
import dev.mure.manager.replication.leader.ManagerLevel;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.RootRetirement;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.replication.leader.StopReleaser;
import dev.mure.manager.replication.leader.TermContext;
import dev.mure.manager.replication.leader.TermDecisions;
import dev.mure.manager.replication.leader.TermStart;
import dev.mure.manager.replication.leader.VerdictRecorder;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.LeadershipListener;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ContainedFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the leader loop and the leader tasks when a term opens, stops them when it closes, and wakes requests that
 * wait for a leader. Called on the single listener thread.
 */
final class LeaderTasks implements LeadershipListener {

    private static final Logger log = LoggerFactory.getLogger(LeaderTasks.class);

    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MANAGER_CHECK_INTERVAL = Duration.ofMillis(500);
    private static final Duration DATA_KEY_CHECK_INTERVAL = Duration.ofSeconds(2);
    /** Short, because an update waits for each of its deferred stops. Most polls find none. */
    private static final Duration STOP_RELEASE_INTERVAL = Duration.ofMillis(50);
    private static final Duration STACK_RECONCILE_INTERVAL = Duration.ofMillis(100);
    private static final Duration CERTIFICATE_INTERVAL = Duration.ofMillis(200);
    /** Short, because an update needs a sample just before it completes. Most polls query no node. */
    private static final Duration JUDGING_INTERVAL = Duration.ofMillis(200);
    /** Well within the grace period of a node, which must be held before it is marked down. */
    private static final Duration DIVERGENCE_INTERVAL = Duration.ofMillis(250);
    /** Every node is queried, for as long as the cluster has a domain. */
    private static final Duration DOMAIN_MONITOR_INTERVAL = Duration.ofSeconds(15);
    private static final Duration NOTIFICATION_MONITOR_INTERVAL = Duration.ofSeconds(5);
    /** Slack accepts one message per second. */
    private static final Duration NOTIFICATION_SEND_INTERVAL = Duration.ofSeconds(1);
    /** Separates the two comparisons that a report needs. Most polls compare nothing. */
    private static final Duration STATE_COMPARISON_INTERVAL = Duration.ofSeconds(30);
    /** A manager that has been unresponsive for this long is not serving its agents either. */
    private static final Duration UNRESPONSIVE_AFTER = Duration.ofSeconds(2);

    private final RaftMember member;
    private final TermDecisions leadership;
    private final Decisions decisions;
    private final ManagerLevel.Query managerLevels;
    private final PlanningRound round;
    private final NewCluster newCluster;
    private final IdSource ids;
    private final LeaderMetrics metrics;
    private final DataKeys keys;
    private final LeaderChangeSignal leaderChanges;
    private final RouteAcks routeAcks;
    private final DivergenceReports divergenceReports;
    private final VerdictRecorder.RequestSource requests;
    private final ManagerObserver observer;
    private final LeaderFailures failures;
    private final ReadIndex readIndex;
    private final StateComparer.SampleSource stateSamples;
    private final RandomGenerator random;
    /** The tasks of the open term. */
    private List<LeaderTask> tasks = List.of();

    /**
     * Creates the leader tasks of a manager.
     *
     * @param routeAcks the routes that nodes have acknowledged
     */
    LeaderTasks(RaftMember member, TermDecisions leadership, ManagerLevel.Query managerLevels, IdSource ids,
            NewCluster newCluster, LeaderMetrics metrics, DataKeys keys, LeaderChangeSignal leaderChanges,
            RouteAcks routeAcks, DivergenceReports divergenceReports, VerdictRecorder.RequestSource requests,
            ManagerObserver observer, LeaderFailures failures, ReadIndex readIndex,
            StateComparer.SampleSource stateSamples, RandomGenerator random) {
        this.member = member;
        this.leadership = leadership;
        this.decisions = leadership.withoutConfirmation();
        this.managerLevels = managerLevels;
        this.newCluster = newCluster;
        this.ids = ids;
        this.metrics = metrics;
        this.keys = keys;
        this.leaderChanges = leaderChanges;
        this.routeAcks = routeAcks;
        this.divergenceReports = divergenceReports;
        this.requests = requests;
        this.observer = observer;
        this.failures = failures;
        this.readIndex = readIndex;
        this.stateSamples = stateSamples;
        this.random = random;
        this.round = new PlanningRound(Planners.inOrder(ids));
    }

    @Override
    public void onTermOpened(LeaderTerm term) {
        log.info("Became leader in term {}", term.number());
        TermStart start = new TermStart(random.nextLong(), member.isColdStart());
        ContainedPlanning planning = new ContainedPlanning(round);
        ContainedFailures stackFailures = new ContainedFailures(ContainedFailure.Kind.STACK);
        failures.onTermOpened(planning.failures(), planning.stalls(), stackFailures);
        leadership.startTerm(() -> new LeaderLoop(term.number(), start, metrics.instrument(term::submit),
                member.feed().current(),
                member.feed()::now, () -> ProtoTime.toTimestamp(Instant.now()), planning,
                () -> term.close("the leader loop exited")));
        leaderChanges.signal();
        Thread.ofVirtual().name("first-decision-" + term.number()).start(this::bootstrapCluster);
        tasks = createTasks(new TermContext(term.number(), decisions, member.feed()::current, member.feed()::now,
                member.feed()::awaitNewerThan, metrics::taskFailureCounter), stackFailures);
        tasks.forEach(LeaderTask::start);
    }

    private List<LeaderTask> createTasks(TermContext term, ContainedFailures stackFailures) {
        return List.of(
                new LostManagerDetector(term, () -> member.voterHealth().reachableVoters(UNRESPONSIVE_AFTER),
                        () -> member.voterHealth().timeUntilSilentFor(UNRESPONSIVE_AFTER), MANAGER_CHECK_INTERVAL),
                new DataKeyConfirmation(term, member.feed()::logIndex, new AppliedIndexQuery(member, stateSamples),
                        DATA_KEY_CHECK_INTERVAL),
                new RootRetirement(term, () -> member.voterHealth().reachableVoters(UNRESPONSIVE_AFTER),
                        MANAGER_CHECK_INTERVAL),
                new StopReleaser(term, routeAcks, STOP_RELEASE_INTERVAL),
                new CertificateController(term, routeAcks, random, CERTIFICATE_INTERVAL),
                new VerdictRecorder(term, requests, JUDGING_INTERVAL),
                new DomainMonitor(term, requests, DOMAIN_MONITOR_INTERVAL),
                new NotificationMonitor(term, observer::observe, ids, NOTIFICATION_MONITOR_INTERVAL),
                new NotificationSender(term, readIndex::confirm, NOTIFICATION_SEND_INTERVAL),
                new DivergenceRecorder(term, divergenceReports, member.histories()::current,
                        member.recoveryMarker()::exists,
                        DIVERGENCE_INTERVAL),
                new StateComparer(term, MureVersion.CURRENT,
                        () -> member.voterHealth().reachableVoters(UNRESPONSIVE_AFTER), stateSamples, failures,
                        STATE_COMPARISON_INTERVAL),
                new StackController(term, managerLevels, ids, stackFailures, STACK_RECONCILE_INTERVAL));
    }

    @Override
    public void onTermClosed(LeaderTerm term) {
        log.info("Lost leadership; term {} has ended", term.number());
        leadership.endTerm();
        tasks.forEach(LeaderTask::close);
        tasks = List.of();
        failures.onTermClosed();
        leaderChanges.signal();
    }

    @Override
    public void onLeaderFound() {
        leaderChanges.signal();
    }

    /** Writes the initial objects of a new cluster, and records a forced recovery. A no-op for every later leader. */
    private void bootstrapCluster() {
        try {
            newCluster.completeBootstrap(keys, decisions, BOOTSTRAP_TIMEOUT);
            recordRecovery();
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Cluster initialization left to the next leader: {}", e.getMessage());
        } catch (IOException e) {
            log.error("Cluster bootstrap incomplete; will retry at next start: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void recordRecovery()
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        if (!member.recoveryMarker().exists()) {
            return;
        }
        try {
            decisions.commit(PostRecovery.decision(member.peerId(), member.recoveryMarker().hasMoved(), Instant.now()),
                    BOOTSTRAP_TIMEOUT);
            member.recoveryMarker().delete();
            log.warn("Cluster recovered with this manager as its only member");
        } catch (IOException e) {
            // A later term would repeat the recovery, and demote the managers that have joined by then.
            member.failWrite(e);
        }
    }
}
