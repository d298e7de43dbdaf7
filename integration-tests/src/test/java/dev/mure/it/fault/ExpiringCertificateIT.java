package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A manager's certificate nears expiry while the manager runs. Runs only on request, because a manager checks its
 * certificate only once a minute.
 */
@Tag("long")
@Tag("security")
class ExpiringCertificateIT {

    /** A 90-day certificate is renewed between day 45 and day 72. */
    private static final Duration PAST_RENEWAL_TIME = Duration.ofDays(80);
    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(
            ClusterShape.of(3, 0).with(Set.of(Equipment.CLOCK)), ExpiringCertificateIT::loopback);

    @Test
    void runningManagerRenewsItsCertificate() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode manager = cluster.follower();
        cluster.clock(manager).step(PAST_RENEWAL_TIME);
        await("a new certificate").atMost(TIMEOUT)
                .until(() -> manager.process().log().contains("A new certificate is in use, valid until"));
        cluster.clock(manager).step(Duration.ZERO);

        // Restart the manager, so that all its connections use the new certificate.
        manager.process().kill();
        manager.process().start();
        cluster.awaitReady();
        cluster.control().create(Specs.service("after", "steered:1", 0));
        cluster.awaitReady();
        assertThat(manager.control().services()).hasSize(1);
    }

    private static Network loopback() {
        assumeTrue(FaultRequirement.CLOCKS.isAvailable(), FaultRequirement.CLOCKS::toString);
        return new Network.Loopback();
    }
}
