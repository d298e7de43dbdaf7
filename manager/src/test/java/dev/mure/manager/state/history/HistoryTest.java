package dev.mure.manager.state.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.mure.manager.state.history.History.Verdict;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.HistoryPosition;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class HistoryTest {

    /** Leadership ids are odd. */
    private static final long A = 11;
    private static final long B = 13;
    private static final long C = 15;

    /** Returns a state in epoch 5 at the index, whose leaderships are pairs of id and first index. */
    private static ClusterState state(long index, long... leaderships) {
        Cluster cluster = Cluster.newBuilder().setId("c").setEpoch(5).build();
        for (int i = 0; i < leaderships.length; i += 2) {
            cluster = History.withLeadership(cluster, leaderships[i], leaderships[i + 1]);
        }
        return state(index, cluster);
    }

    private static ClusterState state(long index, Cluster cluster) {
        return ClusterState.restore(SnapshotHeader.newBuilder().setFormat(1).setSequence(index).build(),
                List.of(SnapshotRecord.newBuilder().setCluster(cluster).build()).iterator());
    }

    private static HistoryPosition at(long epoch, long index, long leadership) {
        return HistoryPosition.newBuilder().setEpoch(epoch).setIndex(index).setLeadershipId(leadership).build();
    }

    private static ClusterState recording(ClusterState state, long epoch, DivergedNode.Builder node) {
        Cluster.Builder cluster = state.cluster().orElseThrow().toBuilder();
        cluster.getHistoryBuilder().addDiverged(node).setDivergedEpoch(epoch);
        return state(state.index(), cluster.build());
    }

    private static ManagerHistory manager(String peerId, ClusterState state) {
        return History.summarize(state, peerId).build();
    }

    static Stream<Arguments> agents() {
        ClusterState twoLeaders = state(100, A, 10, B, 50);
        DivergedNode.Builder record = DivergedNode.newBuilder().setNodeId("n1").setPosition(at(5, 70, 0));
        return Stream.of(
                arguments("up to date", twoLeaders, at(5, 100, B), Verdict.CONSISTENT),
                arguments("first entry of a leader", twoLeaders, at(5, 50, B), Verdict.CONSISTENT),
                arguments("last entry of a leader", twoLeaders, at(5, 49, A), Verdict.CONSISTENT),
                arguments("never had a session", twoLeaders, at(0, 0, 0), Verdict.CONSISTENT),
                arguments("off since before the retained leaderships", twoLeaders, at(5, 9, C), Verdict.CONSISTENT),
                arguments("older agent, or served by an older manager", twoLeaders, at(5, 70, 0), Verdict.CONSISTENT),
                arguments("older leaders recorded nothing", state(100), at(5, 70, A), Verdict.CONSISTENT),
                arguments("an older leader extends a leadership", state(900, A, 10), at(5, 800, A), Verdict.CONSISTENT),
                arguments("the list was dropped and restarted", state(100, C, 90), at(5, 70, B), Verdict.CONSISTENT),
                arguments("restored or recovered: ahead", twoLeaders, at(4, 500, C), Verdict.CONSISTENT),
                arguments("restored or recovered: overtaken", twoLeaders, at(4, 70, C), Verdict.CONSISTENT),
                arguments("no cluster yet", ClusterState.empty(), at(5, 70, C), Verdict.CONSISTENT),
                arguments("the manager lags", twoLeaders, at(5, 101, B), Verdict.AHEAD),
                arguments("the manager lags by a leader", twoLeaders, at(5, 101, C), Verdict.AHEAD),
                arguments("the manager lags by an epoch", twoLeaders, at(6, 20, C), Verdict.AHEAD),
                arguments("an older agent is ahead", twoLeaders, at(5, 101, 0), Verdict.AHEAD),
                arguments("the end of a leadership was lost", twoLeaders, at(5, 50, A), Verdict.LOST),
                arguments("a whole leadership was lost", twoLeaders, at(5, 70, C), Verdict.LOST),
                arguments("reverted to before the upgrade", state(100, C, 40), at(5, 70, B), Verdict.LOST),
                arguments("recorded, then overtaken", recording(twoLeaders, 5, record), at(5, 70, 0), Verdict.LOST),
                arguments("recorded, then reverted too", recording(twoLeaders, 5, record), at(5, 30, A),
                        Verdict.CONSISTENT),
                arguments("recorded in another epoch", recording(twoLeaders, 4, record), at(5, 70, 0),
                        Verdict.CONSISTENT));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("agents")
    void judgesAgents(String description, ClusterState state, HistoryPosition position, Verdict expected) {
        assertThat(History.ofAgent(state, "n1", position)).as(description).isEqualTo(expected);
    }

    static Stream<Arguments> managers() {
        ClusterState twoLeaders = state(100, A, 10, B, 50);
        DivergedNode.Builder record = DivergedNode.newBuilder().setRaftPeerId("m2-1").setPosition(at(5, 70, A));
        return Stream.of(
                arguments("equal", twoLeaders, twoLeaders, false),
                arguments("lagging", twoLeaders, state(49, A, 10), false),
                arguments("joining", twoLeaders, ClusterState.empty(), false),
                arguments("off since before the upgrade", twoLeaders, state(5), false),
                arguments("off since before the retained leaderships", twoLeaders, state(9, C, 1), false),
                arguments("has lost entries", twoLeaders, state(50, A, 10), true),
                arguments("has lost entries and is ahead", twoLeaders, state(500, A, 10), true),
                arguments("the same term was used twice", twoLeaders, state(100, A, 10, C, 50), true),
                arguments("recorded, and its leadership is forgotten", recording(state(900, C, 800), 5, record),
                        state(70, A, 10), true),
                arguments("recorded, and has replaced its state", recording(twoLeaders, 5, record), twoLeaders, false));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("managers")
    void findsConflictsFromEitherSide(String description, ClusterState first, ClusterState second, boolean expected) {
        assertThat(History.conflict(manager("m1-1", first), manager("m2-1", second))).as(description)
                .isEqualTo(expected);
        assertThat(History.conflict(manager("m2-1", second), manager("m1-1", first))).as(description)
                .isEqualTo(expected);
    }

    /** Leaders of older releases record nothing, and the list is pruned many times over. */
    @Test
    void noTwoStatesOfOneHistoryEverConflict() {
        Random random = new Random(74);
        Cluster cluster = Cluster.newBuilder().setId("c").setEpoch(1).build();
        List<ClusterState> states = new ArrayList<>();
        for (int index = 1; index <= 700; index++) {
            if (random.nextInt(300) == 0) {
                cluster = cluster.toBuilder().clearHistory().build();
            } else if (random.nextBoolean()) {
                cluster = History.withLeadership(cluster, random.nextLong(), index);
            }
            states.add(state(index, cluster));
        }
        assertThat(states.stream().mapToInt(state -> manager("m", state).getLeadershipsCount()).max())
                .hasValue(History.MAX_LEADERSHIPS);
        for (int i = 0; i < 20_000; i++) {
            ClusterState own = states.get(random.nextInt(states.size()));
            ClusterState other = states.get(random.nextInt(states.size()));
            assertThat(History.conflict(manager("m1-1", own), manager("m2-1", other))).isFalse();
            assertThat(History.ofAgent(own, "n1", History.positionOf(other)))
                    .isEqualTo(other.index() > own.index() ? Verdict.AHEAD : Verdict.CONSISTENT);
        }
    }

    @Test
    void theSideWithALeaderOrARecordPrevails() {
        ManagerHistory diverged = manager("m1-1", state(70, A, 10));
        ManagerHistory continued = manager("m2-1", state(60, A, 10, B, 50));
        ManagerHistory led = continued.toBuilder().setHasLeader(true).build();
        ManagerHistory knowing =
                continued.toBuilder().addDiverged(History.asDiverged(ClusterState.empty(), diverged)).build();

        assertThat(new ManagerHistories(diverged, List.of(led)).diverged()).containsExactly(diverged);
        assertThat(new ManagerHistories(diverged, List.of(knowing)).diverged()).containsExactly(diverged);
        assertThat(new ManagerHistories(led, List.of(diverged)).diverged()).containsExactly(diverged);
        assertThat(new ManagerHistories(knowing, List.of(diverged)).diverged()).containsExactly(diverged);
        assertThat(new ManagerHistories(diverged, List.of(continued)).prevailing()).isEmpty();
    }

    @Test
    void aManagerThatTheStateRecordsNeverPrevails() {
        ManagerHistory diverged = manager("m1-1", state(70, A, 10)).toBuilder().setHasLeader(true).build();
        ManagerHistory knowing = manager("m2-1", state(60, A, 10, B, 50)).toBuilder()
                .addDiverged(History.asDiverged(ClusterState.empty(), diverged)).build();
        ManagerHistories histories = new ManagerHistories(knowing, List.of(diverged));

        assertThat(histories.diverged()).containsExactly(diverged);
        assertThat(histories.isUndecided()).isFalse();

        ManagerHistory recording =
                diverged.toBuilder().addDiverged(History.asDiverged(ClusterState.empty(), knowing)).build();
        assertThat(new ManagerHistories(knowing, List.of(recording)).isUndecided()).as("each records the other")
                .isTrue();
    }

    @Test
    void aManagerReplacesOnlyTheVeryStateWhoseLossWasAccepted() {
        ManagerHistory diverged = manager("m1-1", state(70, A, 10));
        DivergedNode record = History.asDiverged(ClusterState.empty(), diverged);
        ManagerHistory continued = manager("m2-1", state(60, A, 10, B, 50));
        List<ManagerHistory> accepting = List.of(continued.toBuilder().addAccepted(record).build());

        assertThat(new ManagerHistories(diverged, accepting).replacementSource()).isPresent();
        assertThat(new ManagerHistories(diverged, List.of(continued.toBuilder().addDiverged(record).build()))
                .replacementSource()).isEmpty();
        assertThat(new ManagerHistories(manager("m1-1", state(71, A, 10)), accepting).replacementSource()).isEmpty();
        assertThat(new ManagerHistories(manager("m3-1", state(70, A, 10)), accepting).replacementSource()).isEmpty();
        assertThat(new ManagerHistories(diverged.toBuilder().setHasLeader(true).build(), accepting).replacementSource())
                .isEmpty();
    }
}
