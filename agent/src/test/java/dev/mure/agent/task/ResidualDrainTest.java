package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Assignment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ResidualDrainTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final Assignment WITHOUT_DOMAIN = Assignment.getDefaultInstance();
    private static final Assignment WITH_DOMAIN = Assignment.newBuilder().addDomainPorts(80)
            .setDrainPeriod(com.google.protobuf.Duration.newBuilder().setSeconds(30)).build();

    private final ResidualDrain drain = new ResidualDrain();

    @Test
    void theDrainPeriodCountsFromTheLossOfTheLastDomain() {
        drain.update(WITHOUT_DOMAIN, WITH_DOMAIN, 0);
        assertThat(drain.remaining(SECOND)).isZero();

        drain.update(WITH_DOMAIN, WITHOUT_DOMAIN, 10 * SECOND);
        drain.update(WITHOUT_DOMAIN, WITHOUT_DOMAIN, 11 * SECOND);

        assertThat(drain.remaining(15 * SECOND)).hasSeconds(25);
        assertThat(drain.remaining(50 * SECOND)).isZero();
    }

    @Test
    void aNewDomainBringsItsOwnDrainPeriod() {
        drain.update(WITH_DOMAIN, WITHOUT_DOMAIN, 0);
        drain.update(WITHOUT_DOMAIN, WITH_DOMAIN, SECOND);

        assertThat(drain.remaining(2 * SECOND)).isZero();
    }
}
