package dev.mure.trust.enrolment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.TestCa;
import dev.mure.trust.enrolment.CredentialRenewal.RenewalTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RenewalTimeTest {

    private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    @ParameterizedTest
    @CsvSource({"0, 0.5", "0.5, 0.65", "1, 0.8"})
    void fallsBetweenHalfAndFourFifthsOfTheLifetime(double random, double fraction) {
        Credentials credentials =
                new TestCa().credentials(new NodeIdentity("n", NodeRole.WORKER, TestCa.CLUSTER), now);
        Duration lifetime = Duration.ofDays(90);
        assertThat(RenewalTime.of(credentials.certificate(), random))
                .isEqualTo(now.plusMillis(Math.round(lifetime.toMillis() * fraction)));
    }

    @ParameterizedTest
    @CsvSource({"1, 5", "2, 10", "3, 20", "10, 2560", "11, 3600", "1000, 3600"})
    void retriesBackOffExponentially(int failures, long seconds) {
        assertThat(RenewalTime.retryDelay(failures)).isEqualTo(Duration.ofSeconds(seconds));
    }
}
