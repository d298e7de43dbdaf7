package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.agent.runtime.health.HealthCheckState;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the health status that results from a sequence of check results, following Docker's rules. */
class HealthCheckStateTest {

    /** Unhealthy after 3 failures. The interval is 10, or 2 during the start period of 30. */
    private static final HealthCheck CHECK = new HealthCheck(List.of("true"), 10, 5, 3, 30, 2);

    @ParameterizedTest(name = "checks at {0}: {1}")
    @CsvSource(textBlock = """
            # checks (age: + success, - failure) | health  | delay until the next check
            '',                             starting,  2
            2+,                             healthy,   10
            # Failures in the start period don't count, those after it do.
            2- 4- 6- 8-,                    starting,  2
            2- 4- 6- 8- 40- 50-,            starting,  10
            2- 4- 6- 8- 40- 50- 60-,        unhealthy, 10
            30- 40- 50-,                    unhealthy, 10
            29- 40- 50-,                    starting,  10
            # The first success ends the start period.
            2+ 4- 6- 8-,                    unhealthy, 10
            2+ 4- 6-,                       healthy,   10
            # Only consecutive failures count.
            40- 50- 60+ 70- 80-,            healthy,   10
            40- 50- 60+ 70- 80- 90-,        unhealthy, 10
            40- 50- 60- 70+,                healthy,   10
            40- 50- 60- 70+ 80-,            healthy,   10
            """)
    void followsDockerRules(String checks, String health, long nextDelay) {
        HealthCheckState state = HealthCheckState.initial();
        long age = 0;
        for (String check : checks.isEmpty() ? new String[0] : checks.split(" ", -1)) {
            age = Long.parseLong(check.substring(0, check.length() - 1));
            state = state.after(check.endsWith("+")
                    ? HealthCheckResult.passed("at " + age)
                    : HealthCheckResult.failed(FailedCheck.TIMED_OUT, "at " + age), age, CHECK);
        }
        assertThat(state.health()).isEqualTo(switch (health) {
            case "starting" -> new ContainerHealth.Starting();
            case "healthy" -> new ContainerHealth.Healthy();
            default -> new ContainerHealth.Unhealthy("at " + age);
        });
        assertThat(state.delayNanos(age, CHECK)).isEqualTo(nextDelay);
    }
}
