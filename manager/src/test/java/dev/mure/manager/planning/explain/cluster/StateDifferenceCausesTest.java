package dev.mure.manager.planning.explain.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.v1.Explanation;
import dev.mure.v1.StateDifference;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateDifferenceCausesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            3 | 12/3    | m3 disagrees with the majority, m1, m2         | on m1, | m3
            3 | 23/1    | m1 disagrees with the majority, m2, m3         | on m2, | m1
            5 | 135/2/4 | m2, m4 disagree with the majority, m1, m3, m5  | on m1, | m2 m4
            5 | 123/4   | m4 disagrees with the majority, m1, m2, m3     | on m1, | m4
            """)
    void namesTheMinorityAndHowToReplaceIt(int managers, String groups, String summary, String step, String replaced) {
        Explanation explanation = explain(managers, difference(groups)).orElseThrow();
        assertThat(explanation.getCause()).isEqualTo("states-differ");
        assertThat(explanation.getSummary()).isEqualTo("the managers' states differ: " + summary);
        assertThat(explanation.getStep()).startsWith(step);
        assertThat(explanation.getCommand())
                .isEqualTo("mure node demote " + replaced + " && mure node promote " + replaced);
        assertThat(explanation.hasAction()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2 | 1/2   | m1 / m2         | to keep the state of m2, run on m2:     | m1
            3 | 3/2/1 | m1 / m2 / m3    | to keep the state of m3, run on m3:     | m1 m2
            4 | 12/34 | m1, m2 / m3, m4 | to keep the state of m3, m4, run on m3: | m1 m2
            """)
    void leavesTheChoiceToTheOperatorWithoutAMajority(int managers, String groups, String sides, String lastChoice,
            String replaced) {
        Explanation explanation = explain(managers, difference(groups)).orElseThrow();
        assertThat(explanation.getSummary()).endsWith("no majority agrees (" + sides + ")");
        assertThat(explanation.getCommand()).isEqualTo("mure service ls --stale");
        assertThat(explanation.getDetailsList()).hasSameSizeAs(groups.split("/", -1)).last()
                .isEqualTo(lastChoice + " mure node demote " + replaced + " && mure node promote " + replaced);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            3 | 1/3  | m2
            5 | 12/3 | m4, m5
            """)
    void advisesNoDemotionWhileAbsentManagersCouldDecide(int managers, String groups, String absent) {
        Explanation explanation = explain(managers, difference(groups)).orElseThrow();
        assertThat(explanation.getSummary()).contains("no majority agrees");
        assertThat(explanation.getStep()).startsWith("bring " + absent + " online");
        assertThat(explanation.toString()).doesNotContain("demote");
    }

    @Test
    void reportsNeitherASuspicionNorAFormerManager() {
        assertThat(explain(3, difference("12/3").setConfirmed(false))).isEmpty();
        assertThat(explain(2, difference("12/3"))).isEmpty();
    }

    private static StateDifference.Builder difference(String groups) {
        StateDifference.Builder difference = StateDifference.newBuilder().setConfirmed(true);
        for (String group : groups.split("/", -1)) {
            difference.addGroupsBuilder()
                    .addAllRaftPeerIds(group.chars().mapToObj(digit -> "m" + (char) digit + "-1").toList());
        }
        return difference;
    }

    private static Optional<Explanation> explain(int managers, StateDifference.Builder difference) {
        FakeState state = new FakeState();
        for (int i = 1; i <= managers; i++) {
            state.apply(NodeMutations.node("m" + i), NodeMutations.manager("m" + i));
        }
        return StateDifferenceCauses.of(state.current(), difference.build())
                .map(cause -> Finding.ofCluster(cause).render(state.current()));
    }
}
