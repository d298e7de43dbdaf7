package dev.mure.cli.command.lab.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.command.lab.fault.LabSnapshot.ReportedStatus;
import dev.mure.cli.command.lab.fault.NodeCondition.CloneState;
import dev.mure.cli.command.lab.fault.NodeCondition.RunState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ExpectationTest {
    private static final String NOTHING_LOST = "no acknowledged write is lost";
    private static final List<NodeCondition> SPLIT =
            List.of(node("m1", "m2", "m3"), node("m2", "m1", "a2"), node("m3", "m1", "a2"), node("a1"),
                    node("a2", "m2", "m3"));
    private static final Map<String, ReportedStatus> SHOWN =
            Map.of("m1", ReportedStatus.UNREACHABLE, "m2", ReportedStatus.REACHABLE, "m3", ReportedStatus.REACHABLE,
                    "a1", ReportedStatus.READY, "a2", ReportedStatus.DOWN);

    private final WriteLedger ledger = new WriteLedger();

    @Test
    void theMajorityContinuesWithTheAgentsThatReachIt() {
        assertThat(Expectation.of(SPLIT)).extracting(Expectation::text).containsExactly(
                "one of m2,m3 leads and writes are acknowledged", "m2,m3 are reachable", "m1 is unreachable",
                "a1 is ready",
                "a2 is down", NOTHING_LOST);
        assertThat(unmet(SPLIT, "m2")).isEmpty();
        assertThat(unmet(SPLIT, "m1")).containsExactly("one of m2,m3 leads and writes are acknowledged");
    }

    @Test
    void expectsNothingThatDependsOnAnElection() {
        assertThat(Expectation.of(List.of(node("m1", "m2"), node("m2", "m1"), node("m3"))))
                .extracting(Expectation::text)
                .containsExactly("one of m1,m2,m3 leads and writes are acknowledged", "m3 is reachable", NOTHING_LOST);
    }

    @Test
    void halfIsNotAQuorumAndACrashIsNeverExpected() {
        NodeCondition crashed =
                new NodeCondition("m2", true, RunState.CRASHED, Set.of(), Duration.ZERO, false, false, CloneState.NONE);

        assertThat(unmet(List.of(node("m1"), crashed), "m1")).containsExactly(
                "there is no leader and no write is acknowledged: quorum is 2 of 2 managers",
                "m2 does not exit unexpectedly");
    }

    @Test
    void aFullDiskTerminatesOnlyAManagerThatReceivesEntries() {
        NodeCondition full =
                new NodeCondition("m1", true, RunState.RUNNING, Set.of(), Duration.ZERO, true, false, CloneState.NONE);
        NodeCondition alsoCutOff =
                new NodeCondition("m1", true, RunState.RUNNING, Set.of("m2", "m3"), Duration.ZERO, true, false,
                        CloneState.NONE);

        assertThat(unmet(List.of(full, node("m2"), node("m3")), "m2"))
                .containsExactly("m1 exits as soon as its log has to grow");
        assertThat(unmet(List.of(alsoCutOff, node("m2", "m1"), node("m3", "m1")), "m2")).isEmpty();
    }

    @Test
    void aRestoreLosesNothingWhileTheOtherManagersHaveAQuorum() {
        List<NodeCondition> whole = List.of(node("m1"), node("m2"), node("m3"));

        assertThat(Expectation.hasQuorumWithout(List.of("m3"), whole)).isTrue();
        assertThat(Expectation.hasQuorumWithout(List.of("m2", "m3"), whole)).isFalse();
        assertThat(Expectation.hasQuorumWithout(List.of("m3"), SPLIT)).isFalse();
    }

    @Test
    void detectsALostWriteButToleratesALostResponse() {
        ledger.recordAcknowledgement(1);
        ledger.recordRead(2);
        assertThat(unmet(SPLIT, "m2")).isEmpty();

        ledger.recordAcknowledgement(3);
        ledger.recordRead(2);
        ledger.recordAcknowledgement(3);
        assertThat(unmet(SPLIT, "m2")).containsExactly(NOTHING_LOST);
    }

    private List<String> unmet(List<NodeCondition> nodes, String leader) {
        LabSnapshot snapshot =
                new LabSnapshot(Optional.of(new LabSnapshot.Leader(leader, 2, Instant.EPOCH)), SHOWN, true,
                        ledger.writes(Duration.ZERO));
        return Expectation.of(nodes).stream().filter(expectation -> !expectation.condition().test(snapshot))
                .map(Expectation::text)
                .toList();
    }

    private static NodeCondition node(String name, String... cutFrom) {
        return new NodeCondition(name, name.startsWith("m"), RunState.RUNNING, Set.of(cutFrom), Duration.ZERO, false,
                false, CloneState.NONE);
    }
}
