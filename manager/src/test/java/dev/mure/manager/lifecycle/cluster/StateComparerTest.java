package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.TermContexts;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.SampleStateRequest;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.StateSample;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class StateComparerTest {

    private static final String BUILD = "1.2.0";
    private static final Duration PERIOD = Duration.ofSeconds(30);
    private static final Decisions NO_COMMITS = new Decisions() {
        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public <R> R commit(Decision<R> decision, Duration timeout) {
            throw new AssertionError("a comparison must change nothing");
        }
    };

    private final FakeState state = new FakeState();
    private final Set<String> reachable = new HashSet<>();
    private final Set<String> sampled = ConcurrentHashMap.newKeySet();
    /** The deviations from a sample that is equal on all managers, by Raft id. */
    private final Map<String, UnaryOperator<StateSample.Builder>> deviations = new ConcurrentHashMap<>();
    private LeaderFailures failures = new LeaderFailures(Optional::empty);
    private StateComparer comparer = newComparer();

    @Test
    void equalManagersAreComparedOnceAnHour() throws InterruptedException {
        join("m1", "m2", "m3");
        assertThat(poll()).containsOnly("m1", "m2", "m3");
        for (int i = 1; i < Duration.ofHours(1).dividedBy(PERIOD); i++) {
            assertThat(poll()).isEmpty();
        }
        assertThat(poll()).containsOnly("m1", "m2", "m3");
        assertThat(failures.stateDifference().getGroupsList()).isEmpty();
    }

    @Test
    void aSingleManagerHashesNothing() throws InterruptedException {
        join("m1");
        assertThat(poll()).isEmpty();
    }

    @Test
    void aManagerIsComparedOnceItHasTheLeadersBuild() throws InterruptedException {
        join("m1");
        register("m2", "m2", "1.1.0");
        register("m3", "m3", "1.1.0");
        assertThat(poll()).isEmpty();
        join("m2");
        assertThat(poll()).containsOnly("m1", "m2");
        assertThat(poll()).isEmpty();
        join("m3");
        assertThat(poll()).containsOnly("m1", "m2", "m3");
    }

    @Test
    void aSampleThatProvesNothingIsRetriedWithoutAnAlarm() throws InterruptedException {
        join("m1", "m2", "m3");
        for (UnaryOperator<StateSample.Builder> deviation : List.<UnaryOperator<StateSample.Builder>>of(
                sample -> differing(sample).setLogIndex(99),
                sample -> differing(sample).setMureVersion("downgraded, and not registered yet"),
                sample -> differing(sample).setRaftPeerId("another manager at its address"),
                _ -> {
                    throw Status.UNIMPLEMENTED.asRuntimeException();
                })) {
            deviations.put("m3", deviation);
            assertThat(poll()).contains("m3");
            assertThat(failures.stateDifference().getGroupsList()).isEmpty();
        }
    }

    @Test
    void aDifferenceIsConfirmedByTheNextPollAndEndsWithThePollAfterARepair() throws InterruptedException {
        confirmADifference();
        deviations.clear();
        poll();
        assertThat(failures.stateDifference().getGroupsList()).isEmpty();
        assertThat(poll()).isEmpty();
    }

    @Test
    void aReplacementIsComparedAtTheNextPoll() throws InterruptedException {
        confirmADifference();
        register("m3", "m3-again", BUILD);
        assertThat(poll()).containsOnly("m1", "m2", "m3-again");
        assertThat(failures.stateDifference().getGroupsList()).isEmpty();
    }

    @Test
    void aMinorityThatIsOfflineStaysReportedAndCostsNothing() throws InterruptedException {
        confirmADifference();
        reachable.remove("m3");
        assertThat(poll()).isEmpty();
        assertThat(failures.stateDifference().getConfirmed()).isTrue();
    }

    @Test
    void theNextLeaderContinuesTheReport() throws InterruptedException {
        confirmADifference();
        GetTermResponse probed = GetTermResponse.newBuilder().setStateDifference(failures.stateDifference()).build();
        failures = new LeaderFailures(Optional::empty);
        failures.onLeaderResponse(probed);
        failures.onTermOpened();
        comparer = newComparer();

        assertThat(failures.stateDifference()).isEqualTo(probed.getStateDifference());
        assertThat(poll()).hasSize(3);
        assertThat(failures.stateDifference()).isEqualTo(probed.getStateDifference());
    }

    private void confirmADifference() throws InterruptedException {
        join("m1", "m2", "m3");
        deviations.put("m3", StateComparerTest::differing);
        poll();
        assertThat(failures.stateDifference().getConfirmed()).isFalse();
        poll();
        assertThat(failures.stateDifference().getConfirmed()).isTrue();
    }

    private static StateSample.Builder differing(StateSample.Builder sample) {
        return sample.setStateDigest(ByteString.copyFromUtf8("other"));
    }

    private StateComparer newComparer() {
        return new StateComparer(TermContexts.of(NO_COMMITS, state::current, state::nowMillis), BUILD, () -> reachable,
                this::sample, failures, PERIOD);
    }

    private StateSample sample(ManagerRole manager, SampleStateRequest request) {
        assertThat(request.getClockMillis()).isGreaterThan(state.nowMillis());
        sampled.add(manager.getRaftPeerId());
        return deviations.getOrDefault(manager.getRaftPeerId(), UnaryOperator.identity())
                .apply(StateSample.newBuilder().setRaftPeerId(manager.getRaftPeerId()).setMureVersion(BUILD)
                        .setLogIndex(100))
                .build();
    }

    /** Returns the managers that were asked to hash their states. */
    private Set<String> poll() throws InterruptedException {
        sampled.clear();
        state.advance(PERIOD);
        comparer.poll();
        return Set.copyOf(sampled);
    }

    private void join(String... managers) {
        for (String manager : managers) {
            register(manager, manager, BUILD);
        }
    }

    private void register(String node, String raftPeerId, String version) {
        state.apply(NodeMutations.node(node), Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder()
                .setNodeId(node).setRole(ManagerRole.newBuilder().setRaftPeerId(raftPeerId).setMureVersion(version)))
                .build());
        reachable.add(raftPeerId);
    }
}
