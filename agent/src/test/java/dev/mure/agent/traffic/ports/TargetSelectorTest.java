package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.ports.LoadBalancer.TargetSelector;
import dev.mure.v1.RouteTarget;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TargetSelectorTest {

    /** Each letter is a task; an uppercase letter is a task that failed recently. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', nullValues = "-", textBlock = """
            abc | 0 | -   | a
            abc | 1 | -   | b
            abc | 5 | -   | c
            abc | 0 | a   | b
            abc | 2 | c   | a
            Abc | 0 | -   | b
            ABc | 0 | c   | A
            ABC | 1 | -   | B
            abc | 1 | abc | -
            -   | 3 | -   | -
            """)
    void selectsRoundRobinAndDeprioritizesFailedTasks(String targets, int counter, String tried, String chosen) {
        assertThat(TargetSelector.select(
                Arrays.stream(orEmpty(targets).split("", 0)).filter(id -> !id.isEmpty())
                        .map(id -> RouteTarget.newBuilder().setTaskId(id).build()).toList(),
                counter, target -> !orEmpty(tried).contains(target.getTaskId()),
                target -> Character.isUpperCase(target.getTaskId().charAt(0))).map(RouteTarget::getTaskId).orElse(""))
                .isEqualTo(orEmpty(chosen));
    }

    private static String orEmpty(String cell) {
        return cell == null ? "" : cell;
    }
}
