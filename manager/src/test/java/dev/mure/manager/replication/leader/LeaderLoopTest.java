package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Timestamp;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.SkippablePlanner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Batch;
import dev.mure.v1.Cluster;
import dev.mure.v1.Event;
import dev.mure.v1.Leadership;
import dev.mure.v1.Mutation;
import dev.mure.v1.NoOpRecord;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Revision;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class LeaderLoopTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);
    private static final int LARGE_REVISIONS = 6;

    /** A proposed batch and its outcome, which the test completes. */
    private record ProposedBatch(Batch batch, CompletableFuture<CommitOutcome> outcome) {}

    /** A decision that blocks the leader thread until it is released. */
    private record BlockingDecision(Decision<String> decision, CountDownLatch started, CountDownLatch release)
            implements
                Decision<String> {

        BlockingDecision(Decision<String> decision) {
            this(decision, new CountDownLatch(1), new CountDownLatch(1));
        }

        @Override
        public DecisionResult<String> decide(ClusterState pending, long nowMillis) throws RejectedException {
            started.countDown();
            Uninterruptibles.awaitUninterruptibly(release);
            return decision.decide(pending, nowMillis);
        }
    }

    private final BlockingQueue<ProposedBatch> proposals = new LinkedBlockingQueue<>();
    private final AtomicLong clock = new AtomicLong(1_000);
    private final CountDownLatch steppedDown = new CountDownLatch(1);
    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
    private final TermDecisions leadership = new TermDecisions();
    private ClusterState applied = ClusterState.empty();

    @AfterEach
    void stop() {
        leadership.endTerm();
        clients.shutdownNow();
    }

    @Test
    void respondsOnlyAfterTheCommit() throws Exception {
        startLeading();
        Future<String> response = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        assertThat(response.isDone()).isFalse();

        commit(entry);

        assertThat(response.get()).isEqualTo("n1 at 1");
    }

    @Test
    void aNewLeaderRecordsItsStartAndServesClientsBeforeTheFullReconcile() throws Exception {
        applied = Applier.apply(applied, Batch.newBuilder()
                .addTransactions(Transaction.newBuilder()
                        .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")))
                        .addMutations(putNode("n0", "n0")))
                .build(), 0).state();
        BlockingQueue<Set<String>> plannedNodes = new LinkedBlockingQueue<>();
        startLeading((state, changed, now) -> {
            assertThat(state.cluster().orElseThrow().getLeaderSinceClockMillis()).isEqualTo(1_000);
            plannedNodes.add(changed.nodes());
            return Plan.EMPTY;
        });
        ProposedBatch leaderElectedEntry = proposals.take();
        List<Mutation> first = leaderElectedEntry.batch().getTransactions(0).getMutationsList();
        assertThat(first.getFirst().getPutCluster().getHistory().getLeadershipsList())
                .containsExactly(Leadership.newBuilder().setId(77).setFirstIndex(applied.index() + 1).build());
        assertThat(first.getLast().hasLeaderElected()).isTrue();
        assertThat(leaderElectedEntry.batch().getFeatureLevel()).isEqualTo(FeatureLevel.MINIMUM);

        Future<String> _ = commitAsync(put("n1"));
        assertThat(plannedNodes.take()).containsExactly("n1");
        commit(leaderElectedEntry);
        assertThat(plannedNodes.take()).containsExactly("n0", "n1");
        assertThat(steppedDown.getCount()).isEqualTo(1);
    }

    @Test
    void decidesAheadOfTheLog() throws Exception {
        startLeading();
        Future<String> first = commitAsync(put("n1"));
        ProposedBatch firstEntry = proposals.take();
        Future<String> second = commitAsync(put("n2"));
        ProposedBatch secondEntry = proposals.take();

        assertThat(first.isDone()).isFalse();
        commit(firstEntry);
        commit(secondEntry);

        assertThat(first.get()).isEqualTo("n1 at 1");
        assertThat(second.get()).isEqualTo("n2 at 2");
    }

    /** The cost of a log entry is almost independent of its content. */
    @Test
    void batchesRequestsWhileTwoEntriesAreInFlight() throws Exception {
        startLeading();
        List<ProposedBatch> first = new ArrayList<>();
        for (String node : List.of("n1", "n2")) {
            var _ = commitAsync(put(node));
            first.add(proposals.take());
        }
        List<Future<String>> later = Stream.of("n3", "n4", "n5").map(node -> commitAsync(put(node))).toList();
        // One of the three has already been dequeued and waits for an in-flight entry to complete.
        Awaitility.await().until(() -> leadership.queueSize() == 2);
        assertThat(proposals).isEmpty();

        commit(first.getFirst());
        ProposedBatch shared = proposals.take();
        assertThat(shared.batch().getTransactionsCount()).isEqualTo(3);
        first.stream().skip(1).forEach(this::commit);
        commit(shared);
        for (Future<String> response : later) {
            assertThat(response.get()).matches("n[345] at [345]");
        }
    }

    @Test
    void aResponseWithoutMutationsWaitsForThePendingEntriesItRead() throws Exception {
        startLeading();
        Future<String> _ = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        Future<Boolean> read = commitAsync((pending, now) -> DecisionResult.unchanged(pending.node("n1").isPresent()));
        ProposedBatch afterRead = proposals.take();
        Future<Boolean> rejected = commitAsync((pending, now) -> {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, "there is n1 already");
        });
        commit(entry);
        ProposedBatch afterRejection = proposals.take();
        assertThat(read.isDone()).isFalse();
        assertThat(rejected.isDone()).isFalse();

        commit(afterRead);
        commit(afterRejection);

        assertThat(read.get()).isTrue();
        assertThatThrownBy(rejected::get).cause().isInstanceOf(RejectedException.class)
                .hasMessage("there is n1 already");
    }

    @Test
    void aResponseWithoutMutationsWaitsForAnEmptyEntryThatConfirmsTheLeadership() throws Exception {
        startLeading();
        Future<Boolean> read = commitAsync((pending, now) -> DecisionResult.unchanged(true));
        ProposedBatch confirmation = proposals.take();
        assertThat(read.isDone()).isFalse();

        commit(confirmation);

        assertThat(read.get()).isTrue();
        assertThat(applied.index()).isZero();
    }

    @Test
    void aDeposedLeaderReportsResultsWithoutMutationsAsNotApplied() throws Exception {
        List<Decision<String>> decisions = List.of((_, _) -> DecisionResult.unchanged("stale"),
                Decision.rejecting(new RejectedException(RejectedException.Kind.NOT_FOUND, "stale")),
                (_, _) -> new DecisionResult<>(List.of(), Optional.empty(),
                        Optional.of(NoOpRecord.newBuilder().setId("r1").build()), "stale", ""));
        for (Decision<String> decision : decisions) {
            startLeading();
            Future<String> response = commitAsync(decision);

            proposals.take().outcome().complete(new CommitOutcome.Unknown(new IllegalStateException("no quorum")));

            assertThatThrownBy(response::get).cause().isInstanceOf(NotLeadingException.class);
        }
    }

    @Test
    void aLeaderTaskThatChangesNothingWritesNothing() throws Exception {
        startLeading();

        String response = leadership.withoutConfirmation().commit((_, _) -> DecisionResult.unchanged("idle"), TIMEOUT);

        assertThat(response).isEqualTo("idle");
        assertThat(proposals).isEmpty();
    }

    @Test
    void aDecisionThatThrowsIsRejectedWithoutEndingTheTerm() throws Exception {
        startLeading();
        Future<String> failing = commitAsync((pending, now) -> {
            throw new IllegalStateException("a mistake");
        });
        commit(proposals.take());
        assertThatThrownBy(failing::get).cause().isInstanceOfSatisfying(RejectedException.class,
                rejection -> assertThat(rejection.kind()).isEqualTo(RejectedException.Kind.INTERNAL));
        Future<String> next = commitAsync(put("n1"));
        commit(proposals.take());
        assertThat(next.get()).isEqualTo("n1 at 1");
        assertThat(steppedDown.getCount()).isEqualTo(1);
    }

    @Test
    void commitsPlannerMutationsInTheSameEntryAsTheirCause() throws Exception {
        startLeading(markNewNodesDown());
        Future<String> response = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        commit(entry);

        assertThat(response.get()).isEqualTo("n1 at 1");
        assertThat(entry.batch().getTransactionsCount()).isEqualTo(2);
        assertThat(applied.node("n1").orElseThrow().getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    @Test
    void runsAPlannerAgainWhenItsTimerExpires() throws Exception {
        List<Long> callTimes = new ArrayList<>();
        CountDownLatch calledTwice = new CountDownLatch(2);
        startLeading((state, changed, now) -> {
            if (!changed.nodes().isEmpty()) {
                callTimes.add(now);
                calledTwice.countDown();
                clock.set(5_000);
            }
            Plan.Builder plan = new Plan.Builder();
            if (now < 5_000 && !changed.nodes().isEmpty()) {
                plan.wakeAt(TimerKey.node("n1"), 5_000);
            }
            return plan.build();
        });
        Future<String> _ = commitAsync(put("n1"));

        assertThat(calledTwice.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(callTimes).containsExactly(1_000L, 5_000L);
    }

    @Test
    void anUnknownOutcomeEndsTheTermAndIsReportedToClients() throws Exception {
        startLeading();
        Future<String> first = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        Future<String> second = commitAsync(put("n2"));
        ProposedBatch _ = proposals.take();

        entry.outcome().complete(new CommitOutcome.Unknown(new IllegalStateException("connection lost")));

        assertThatThrownBy(first::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(second::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(steppedDown.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @RepeatedTest(10)
    void aRequestThatWaitsBehindAnUnknownOutcomeIsKnownToHaveNoEffect() throws Exception {
        startLeading();
        Future<String> _ = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        Future<String> _ = commitAsync(put("n2"));
        ProposedBatch _ = proposals.take();
        List<Future<String>> waiting = List.of(commitAsync(put("n3")), commitAsync(put("n4")));
        // The other one is dequeued, and waits for an in-flight entry to complete.
        await().pollInterval(Duration.ofMillis(1)).atMost(TIMEOUT).until(() -> leadership.queueSize() == 1);

        entry.outcome().complete(new CommitOutcome.Unknown(new IllegalStateException("connection lost")));

        for (Future<String> response : waiting) {
            assertThatThrownBy(response::get).cause().isInstanceOf(NotLeadingException.class);
        }
        assertThat(proposals).isEmpty();
    }

    @Test
    void aLogThatDisagreesWithThePendingStateEndsTheTerm() throws Exception {
        startLeading();
        Future<String> response = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();

        ApplyResult otherTerm = Applier.apply(applied, entry.batch(), entry.batch().getTerm() + 1);
        entry.outcome().complete(new CommitOutcome.Applied(otherTerm.results(), 0));

        assertThatThrownBy(response::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(steppedDown.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aSkippablePlannerThatFailsIsRetriedInTheSameTerm() throws Exception {
        startLeading(new SkippablePlanner("buggy", "", (state, changed, now) -> {
            if (now < 2_000) {
                throw new IllegalStateException("a bug");
            }
            return markNewNodesDown().plan(state, changed, now);
        }));
        Future<String> response = commitAsync(put("n1"));
        commit(proposals.take());
        assertThat(response.get()).isEqualTo("n1 at 1");

        clock.set(2_000);
        commit(proposals.take());

        assertThat(applied.node("n1").orElseThrow().getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(steppedDown.getCount()).isOne();
    }

    @Test
    void aFailingCorePlannerEndsTheTerm() throws Exception {
        startLeading((state, changed, now) -> {
            if (changed.nodes().isEmpty()) {
                return Plan.EMPTY;
            }
            throw new IllegalStateException("a bug");
        });
        Future<String> response = commitAsync(put("n1"));

        assertThatThrownBy(response::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(steppedDown.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void drainWaitsForInFlightEntriesAndRejectsNewRequests() throws Exception {
        startLeading();
        Future<String> first = commitAsync(put("n1"));
        ProposedBatch entry = proposals.take();
        Future<?> drained = clients.submit(() -> {
            leadership.drain(TIMEOUT);
            return true;
        });
        await("no more requests are accepted").atMost(TIMEOUT).until(() -> !leadership.isLeader());
        assertThatThrownBy(() -> leadership.commit(put("n2"), TIMEOUT)).isInstanceOf(NotLeadingException.class);
        assertThat(drained.isDone()).isFalse();

        commit(entry);

        assertThat(first.get()).isEqualTo("n1 at 1");
        assertThat(drained.get()).isEqualTo(true);
        assertThat(proposals).isEmpty();
    }

    @Test
    void drainTimesOut() throws Exception {
        startLeading();
        Future<String> first = commitAsync(put("n1"));
        ProposedBatch _ = proposals.take();

        leadership.drain(SHORT_TIMEOUT);

        assertThatThrownBy(first::get).cause().isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void cancelsARequestThatDoesNotStartInTime() throws Exception {
        startLeading();
        BlockingDecision blocking = new BlockingDecision(put("n1"));
        Future<String> slow = commitAsync(blocking);
        blocking.started.await();
        assertThatThrownBy(() -> leadership.commit(put("n2"), SHORT_TIMEOUT)).isInstanceOf(NotLeadingException.class)
                .hasMessage("the leader is too busy: not started within 50 ms");
        blocking.release.countDown();
        commit(proposals.take());
        assertThat(slow.get()).isEqualTo("n1 at 1");
        Future<String> last = commitAsync(put("n3"));
        commit(proposals.take());
        assertThat(last.get()).isEqualTo("n3 at 2");
    }

    /** A waiting caller must be failed even while a decision blocks the leader thread. */
    @Test
    void failsWaitingCallersImmediatelyWhenTheTermEnds() throws Exception {
        startLeading();
        BlockingDecision blocking = new BlockingDecision(put("n1"));
        Future<?> slow = commitAsync(blocking);
        blocking.started.await();
        leadership.endTerm();
        assertThatThrownBy(() -> slow.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).cause()
                .isInstanceOf(OutcomeUnknownException.class);
        blocking.release.countDown();
    }

    @Test
    void rejectsDecisionsWithoutATerm() {
        assertThat(leadership.isLeader()).isFalse();
        assertThatThrownBy(() -> leadership.commit(put("n1"), TIMEOUT)).isInstanceOf(NotLeadingException.class);
    }

    @Test
    void rejectsAnOversizedRequestWithoutChanges() throws Exception {
        startLeading();
        Future<String> response = commitAsync((pending, now) -> new DecisionResult<>(
                List.of(putNode("n1", "x".repeat(EntryLimit.CHANGE_BYTES))), Optional.empty(), "never"));
        ProposedBatch confirmation = proposals.take();
        commit(confirmation);

        assertThatThrownBy(response::get).isInstanceOf(ExecutionException.class).cause()
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("at most " + EntryLimit.CHANGE_BYTES + " are allowed");
        assertThat(confirmation.batch().getTransactionsList()).isEmpty();
    }

    @Test
    void commitsTheLargestRequestWithTheEventsThatFit() throws Exception {
        startLeading();
        Future<String> response = commitAsync((pending, now) -> new DecisionResult<>(
                List.of(putNode("n1", "x".repeat(EntryLimit.CHANGE_BYTES - 100)), putNode("n2", "small")),
                Optional.empty(), "done"));
        ProposedBatch entry = proposals.take();
        commit(entry);

        assertThat(response.get()).isEqualTo("done");
        assertThat(entry.batch().getTransactions(0).getEventsList()).extracting(Event::getId).containsExactly("n2");
    }

    @Test
    void splitsAPlanByBytes() throws Exception {
        startLeading((state, _, _) -> {
            Plan.Builder plan = new Plan.Builder();
            if (state.node("n1").isPresent() && state.revisionsOf("web").isEmpty()) {
                largeRevisions("old").forEach(plan::put);
            }
            return plan.build();
        });
        Future<String> _ = commitAsync(put("n1"));

        while (applied.revisionsOf("web").size() < LARGE_REVISIONS) {
            commit(proposals.take());
        }

        assertThat(steppedDown.getCount()).isOne();
    }

    @Test
    void respondsToARequestOfSeveralEntriesAfterTheLast() throws Exception {
        applied = NextState.of(applied, RevisionMarks.toMutations(largeRevisions("old")), 0);
        long index = applied.index();
        startLeading();
        Future<String> response = commitAsync((_, _) -> new DecisionResult<>(
                Stream.concat(RevisionMarks.toMutations(largeRevisions("new")).stream(),
                        Stream.of(putNode("n1", "one"))).toList(),
                Optional.of(RequestRecord.newBuilder().setId("r1").build()), "done"));

        commit(proposals.take());
        assertThat(applied.node("n1")).isPresent();
        assertThat(applied.request("r1").orElseThrow().getIndex()).isEqualTo(index + 1);
        while (applied.revisionsOf("web").stream().anyMatch(revision -> revision.getMessage().startsWith("old"))) {
            assertThat(response.isDone()).isFalse();
            commit(proposals.take());
        }

        assertThat(response.get()).isEqualTo("done");
    }

    private static List<Revision> largeRevisions(String message) {
        return IntStream.rangeClosed(1, LARGE_REVISIONS).mapToObj(number -> Revision.newBuilder().setServiceId("web")
                .setNumber(number).setMessage(message + "x".repeat(1_000_000)).build()).toList();
    }

    @Test
    void storesTheRequestRecordInTheState() throws Exception {
        startLeading();
        Future<String> response = commitAsync((pending, now) -> new DecisionResult<>(List.of(putNode("n1", "one")),
                Optional.of(RequestRecord.newBuilder().setId("r1").build()), "done"));
        commit(proposals.take());

        assertThat(response.get()).isEqualTo("done");
        assertThat(applied.request("r1")).isPresent();
    }

    private void startLeading(Planner... planners) {
        leadership.startTerm(() -> new LeaderLoop(7, new TermStart(77, false), this::submit, applied, clock::get,
                Timestamp::getDefaultInstance, new ContainedPlanning(new PlanningRound(List.of(planners))),
                steppedDown::countDown));
    }

    private CompletableFuture<CommitOutcome> submit(Batch batch) {
        ProposedBatch entry = new ProposedBatch(batch, new CompletableFuture<>());
        proposals.add(entry);
        return entry.outcome();
    }

    private void commit(ProposedBatch entry) {
        assertThat(entry.batch().getSerializedSize()).isLessThanOrEqualTo(EntryLimit.BATCH_BYTES);
        ApplyResult result = Applier.apply(applied, entry.batch(), entry.batch().getTerm());
        applied = result.state();
        entry.outcome().complete(new CommitOutcome.Applied(result.results(), applied.index()));
    }

    private <R> Future<R> commitAsync(Decision<R> decision) {
        return clients.submit(() -> leadership.commit(decision, TIMEOUT));
    }

    private static Decision<String> put(String node) {
        return (pending, now) -> new DecisionResult<>(List.of(putNode(node, node)), Optional.empty(),
                node + " at " + (pending.index() + 1));
    }

    private static Mutation putNode(String id, String name) {
        return Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(id).setName(name).setAvailability(Node.Availability.ACTIVE))
                .build();
    }

    private static Planner markNewNodesDown() {
        return (ClusterState state, Changes changed, long now) -> {
            Plan.Builder plan = new Plan.Builder();
            changed.sessionNodesIn(state).stream()
                    .filter(node -> node.getState() == NodeState.NODE_STATE_UNKNOWN)
                    .forEach(node -> plan.setNodeState(SetNodeState.newBuilder().setNodeId(node.getId())
                            .setState(NodeState.NODE_STATE_DOWN).setMessage("new")));
            return plan.build();
        };
    }
}
