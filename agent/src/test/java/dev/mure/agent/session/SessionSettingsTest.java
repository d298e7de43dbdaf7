package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionSettingsTest {

    private static final Duration NEW_LEADER_GRACE_PERIOD = Duration.ofSeconds(5);

    private final SessionSettings settings = SessionSettings.defaults();

    @Test
    void backoffGrowsWithEveryRoundOfManagers() {
        assertThat(settings.maxRetryDelay(1, 3)).isEqualTo(settings.minRetryDelay());
        assertThat(settings.maxRetryDelay(2, 3)).isEqualTo(settings.minRetryDelay());
        assertThat(settings.maxRetryDelay(3, 3)).isEqualTo(settings.minRetryDelay().multipliedBy(2));
        assertThat(settings.maxRetryDelay(6, 3)).isEqualTo(settings.minRetryDelay().multipliedBy(4));
    }

    /** Otherwise the node would be marked down while its agent still tries managers that are gone. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 5, 7})
    void afterALongOutageTriesAllManagersTwiceWithinTheGracePeriod(int managers) {
        Duration round = settings.maxRetryDelay(1_000_000, managers).multipliedBy(managers);
        assertThat(round).isLessThanOrEqualTo(NEW_LEADER_GRACE_PERIOD.dividedBy(2));
    }
}
