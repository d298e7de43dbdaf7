package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Batch;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.RequestRecord;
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
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class LeaderLoopTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SHORT = Duration.ofMillis(50);

    /** A proposed batch and its outcome, which the test completes. */
    private record Proposed(Batch batch, CompletableFuture<CommitOutcome> outcome) {}

    /** A decision that blocks the leader thread until it is released. */
    private record Held(Decision<String> decision, CountDownLatch begun, CountDownLatch goOn)
            implements
                Decision<String> {

        Held(Decision<String> decision) {
            this(decision, new CountDownLatch(1), new CountDownLatch(1));
        }

        @Override
        public DecisionResult<String> decide(ClusterState pending, long nowMillis) throws RejectedException {
            begun.countDown();
            Uninterruptibles.awaitUninterruptibly(goOn);
            return decision.decide(pending, nowMillis);
        }
    }

    private final BlockingQueue<Proposed> proposed = new LinkedBlockingQueue<>();
    private final AtomicLong clock = new AtomicLong(1_000);
    private final CountDownLatch givenUp = new CountDownLatch(1);
    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
    private final TermDecisions leadership = new TermDecisions();
    private ClusterState applied = ClusterState.empty();

    @AfterEach
    void stop() {
        leadership.endTerm();
        clients.shutdownNow();
    }

    @Test
    void aClientIsAnsweredAfterTheCommitAndNotBefore() throws Exception {
        lead();
        Future<String> answer = client(put("n1"));
        Proposed entry = proposed.take();
        assertThat(answer.isDone()).isFalse();

        commit(entry);

        assertThat(answer.get()).isEqualTo("n1 at 1");
    }

    @Test
    void aNewLeaderSaysSinceWhenItLeadsAndServesClientsBeforeItLooksAtEverything() throws Exception {
        applied = Applier.apply(applied, Batch.newBuilder()
                .addTransactions(Transaction.newBuilder()
                        .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")))
                        .addMutations(putNode("n0", "n0")))
                .build(), 0).state();
        BlockingQueue<Set<String>> looked = new LinkedBlockingQueue<>();
        lead((state, changed, now) -> {
            assertThat(state.cluster().orElseThrow().getLeaderSinceClockMillis()).isEqualTo(1_000);
            looked.add(changed.nodes());
            return Plan.EMPTY;
        });
        Proposed began = proposed.take();
        assertThat(began.batch().getTransactions(0).getMutations(0).hasLeaderBegan()).isTrue();

        Future<String> _ = client(put("n1"));
        assertThat(looked.take()).containsExactly("n1");
        commit(began);
        assertThat(looked.take()).containsExactly("n0", "n1");
        assertThat(givenUp.getCount()).isEqualTo(1);
    }

    @Test
    void decisionsAreMadeAheadOfTheLog() throws Exception {
        lead();
        Future<String> first = client(put("n1"));
        Proposed one = proposed.take();
        Future<String> second = client(put("n2"));
        Proposed two = proposed.take();

        assertThat(first.isDone()).isFalse();
        commit(one);
        commit(two);

        assertThat(first.get()).isEqualTo("n1 at 1");
        assertThat(second.get()).isEqualTo("n2 at 2");
    }

    /** The cost of a log entry is almost independent of its content. */
    @Test
    void whatComesWhileTwoEntriesAreOnTheirWaySharesTheNext() throws Exception {
        lead();
        List<Proposed> first = new ArrayList<>();
        for (String node : List.of("n1", "n2")) {
            var _ = client(put(node));
            first.add(proposed.take());
        }
        List<Future<String>> later = Stream.of("n3", "n4", "n5").map(node -> client(put(node))).toList();
        // One of the three has already been dequeued and waits for an in-flight entry to complete.
        Awaitility.await().until(() -> leadership.queueSize() == 2);
        assertThat(proposed).isEmpty();

        commit(first.getFirst());
        Proposed shared = proposed.take();
        assertThat(shared.batch().getTransactionsCount()).isEqualTo(3);
        first.stream().skip(1).forEach(this::commit);
        commit(shared);
        for (Future<String> answer : later) {
            assertThat(answer.get()).matches("n[345] at [345]");
        }
    }

    @Test
    void anAnswerWithoutAChangeWaitsForWhatItRelied() throws Exception {
        lead();
        Future<String> _ = client(put("n1"));
        Proposed entry = proposed.take();
        Future<Boolean> seen = client((pending, now) -> DecisionResult.unchanged(pending.node("n1").isPresent()));
        Future<Boolean> refused = client((pending, now) -> {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, "there is n1 already");
        });
        Future<String> later = client(put("n2"));
        Proposed next = proposed.take();
        assertThat(seen.isDone()).isFalse();
        assertThat(refused.isDone()).isFalse();

        commit(entry);
        commit(next);

        assertThat(later.get()).isEqualTo("n2 at 2");
        assertThat(seen.get()).isTrue();
        assertThatThrownBy(refused::get).cause().isInstanceOf(RejectedException.class)
                .hasMessage("there is n1 already");
    }

    @Test
    void aDecisionThatFailsIsRefusedAndTheTermGoesOn() throws Exception {
        lead();
        Future<String> failing = client((pending, now) -> {
            throw new IllegalStateException("a mistake");
        });
        assertThatThrownBy(failing::get).cause().isInstanceOfSatisfying(RejectedException.class,
                refusal -> assertThat(refusal.kind()).isEqualTo(RejectedException.Kind.INTERNAL));
        Future<String> next = client(put("n1"));
        commit(proposed.take());
        assertThat(next.get()).isEqualTo("n1 at 1");
        assertThat(givenUp.getCount()).isEqualTo(1);
    }

    @Test
    void whatThePlannersAddIsCommittedTogetherWithItsCause() throws Exception {
        lead(markNewNodesDown());
        Future<String> answer = client(put("n1"));
        Proposed entry = proposed.take();
        commit(entry);

        assertThat(answer.get()).isEqualTo("n1 at 1");
        assertThat(entry.batch().getTransactionsCount()).isEqualTo(2);
        assertThat(applied.node("n1").orElseThrow().getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    @Test
    void aPlannerIsAskedAgainWhenItsTimeHasCome() throws Exception {
        List<Long> asked = new ArrayList<>();
        CountDownLatch twice = new CountDownLatch(2);
        lead((state, changed, now) -> {
            if (!changed.nodes().isEmpty()) {
                asked.add(now);
                twice.countDown();
                clock.set(5_000);
            }
            Plan.Builder plan = new Plan.Builder();
            if (now < 5_000 && !changed.nodes().isEmpty()) {
                plan.wakeAt(TimerKey.node("n1"), 5_000);
            }
            return plan.build();
        });
        Future<String> _ = client(put("n1"));

        assertThat(twice.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(asked).containsExactly(1_000L, 5_000L);
    }

    @Test
    void anUnknownOutcomeEndsTheTermAndIsSaidToBeUnknown() throws Exception {
        lead();
        Future<String> first = client(put("n1"));
        Proposed entry = proposed.take();
        Future<String> second = client(put("n2"));
        Proposed _ = proposed.take();

        entry.outcome().complete(new CommitOutcome.Unknown(new IllegalStateException("connection lost")));

        assertThatThrownBy(first::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(second::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(givenUp.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aLogThatDisagreesWithThePendingStateEndsTheTerm() throws Exception {
        lead();
        Future<String> answer = client(put("n1"));
        Proposed entry = proposed.take();

        ApplyResult otherTerm = Applier.apply(applied, entry.batch(), entry.batch().getTerm() + 1);
        entry.outcome().complete(new CommitOutcome.Applied(otherTerm.results(), 0));

        assertThatThrownBy(answer::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(givenUp.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aFailingPlannerEndsTheTerm() throws Exception {
        lead((state, changed, now) -> {
            if (changed.nodes().isEmpty()) {
                return Plan.EMPTY;
            }
            throw new IllegalStateException("a bug");
        });
        Future<String> answer = client(put("n1"));

        assertThatThrownBy(answer::get).cause().isInstanceOf(OutcomeUnknownException.class);
        assertThat(givenUp.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void whoeverHandsOverWaitsForWhatWasDecidedAndTakesNothingMore() throws Exception {
        lead();
        Future<String> first = client(put("n1"));
        Proposed entry = proposed.take();
        Future<?> drained = clients.submit(() -> {
            leadership.drain(TIMEOUT);
            return true;
        });
        await("it takes nothing more").atMost(TIMEOUT).until(() -> !leadership.isLeader());
        assertThatThrownBy(() -> leadership.commit(put("n2"), TIMEOUT)).isInstanceOf(NotLeadingException.class);
        assertThat(drained.isDone()).isFalse();

        commit(entry);

        assertThat(first.get()).isEqualTo("n1 at 1");
        assertThat(drained.get()).isEqualTo(true);
        assertThat(proposed).isEmpty();
    }

    @Test
    void whoeverHandsOverDoesNotWaitForEver() throws Exception {
        lead();
        Future<String> first = client(put("n1"));
        Proposed _ = proposed.take();

        leadership.drain(SHORT);

        assertThatThrownBy(first::get).cause().isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void whatIsNotBegunInTimeIsWithdrawn() throws Exception {
        lead();
        Held held = new Held(put("n1"));
        Future<String> slow = client(held);
        held.begun.await();
        assertThatThrownBy(() -> leadership.commit(put("n2"), SHORT)).isInstanceOf(NotLeadingException.class)
                .hasMessage("the leader is too busy: not started within 50 ms");
        held.goOn.countDown();
        commit(proposed.take());
        assertThat(slow.get()).isEqualTo("n1 at 1");
        Future<String> last = client(put("n3"));
        commit(proposed.take());
        assertThat(last.get()).isEqualTo("n3 at 2");
    }

    /** A waiting caller must be failed even while a decision blocks the leader thread. */
    @Test
    void whoWaitsIsToldAtOnceThatTheTermIsOver() throws Exception {
        lead();
        Held held = new Held(put("n1"));
        Future<?> slow = client(held);
        held.begun.await();
        leadership.endTerm();
        assertThatThrownBy(() -> slow.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).cause()
                .isInstanceOf(OutcomeUnknownException.class);
        held.goOn.countDown();
    }

    @Test
    void withoutATermNothingIsDecided() {
        assertThat(leadership.isLeader()).isFalse();
        assertThatThrownBy(() -> leadership.commit(put("n1"), TIMEOUT)).isInstanceOf(NotLeadingException.class);
    }

    @Test
    void aTooLargeRequestIsRefusedAndChangesNothing() throws Exception {
        lead();
        Future<String> answer = client((pending, now) -> new DecisionResult<>(
                List.of(putNode("n1", "x".repeat(2 << 20))), Optional.empty(), "never"));

        assertThatThrownBy(answer::get).isInstanceOf(ExecutionException.class).cause()
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("make it smaller");
        assertThat(proposed).isEmpty();
    }

    @Test
    void aRequestIdGoesIntoTheStateWithItsAnswer() throws Exception {
        lead();
        Future<String> answer = client((pending, now) -> new DecisionResult<>(List.of(putNode("n1", "one")),
                Optional.of(RequestRecord.newBuilder().setId("r1").build()), "done"));
        commit(proposed.take());

        assertThat(answer.get()).isEqualTo("done");
        assertThat(applied.request("r1")).isPresent();
    }

    private void lead(Planner... planners) {
        leadership.startTerm(() -> new LeaderLoop(7, this::submit, applied, clock::get,
                Timestamp::getDefaultInstance, new PlanningRound(List.of(planners)), givenUp::countDown));
    }

    private CompletableFuture<CommitOutcome> submit(Batch batch) {
        Proposed entry = new Proposed(batch, new CompletableFuture<>());
        proposed.add(entry);
        return entry.outcome();
    }

    private void commit(Proposed entry) {
        ApplyResult result = Applier.apply(applied, entry.batch(), entry.batch().getTerm());
        applied = result.state();
        entry.outcome().complete(new CommitOutcome.Applied(result.results(), applied.index()));
    }

    private <R> Future<R> client(Decision<R> decision) {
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
            changed.nodesIn(state).stream()
                    .filter(node -> node.getState() == NodeState.NODE_STATE_UNKNOWN)
                    .forEach(node -> plan.setNodeState(node.getId(), NodeState.NODE_STATE_DOWN, "new"));
            return plan.build();
        };
    }
}
