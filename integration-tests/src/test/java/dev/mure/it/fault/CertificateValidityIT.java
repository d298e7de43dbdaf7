package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Steps the clocks of all nodes outside the validity period of their certificates. */
@Tag("long")
@Tag("security")
class CertificateValidityIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(
            new ClusterShape(3, 1, true).with(Set.of(Equipment.CLOCK)), CertificateValidityIT::loopback);

    private final ClusterHarness cluster = SHARED.get();

    /** No join token is needed, and a node that was removed earlier is still rejected. */
    @Test
    void clusterRecoversAfterAllCertificatesExpiredWhileItWasDown() {
        ObservedService web = new ObservedService(cluster, "web");
        cluster.control().create(Specs.service("web", "steered:1", 2));
        web.awaitRunning(1, 2);
        cluster.join("removed");
        MureProcess removed = cluster.agent("removed");
        removed.kill();
        cluster.cli().run("node", "rm", "--force", "removed").succeeded();
        cluster.untrack(removed);
        cluster.agents().forEach(MureProcess::kill);
        cluster.managers().forEach(manager -> manager.process().kill());

        cluster.stepClocks(Duration.ofDays(100));
        cluster.managers().forEach(manager -> cluster.withFlags(manager).process().start());
        cluster.agents().forEach(agent -> cluster.withJoinTarget(agent, cluster.manager("m1")).start());
        cluster.awaitReady();
        web.awaitRunning(1, 2);
        cluster.control().remove("web");
        removed.start();
        assertThat(removed.awaitExit()).as(removed.log()).isNotZero();
        assertThat(removed.log()).contains("was removed from this cluster");
    }

    @Test
    void clusterCreatedTenHoursAheadAdmitsNodesWithTheCorrectTime() {
        cluster.stepClocks(Duration.ofHours(-10));
        ManagerNode restarted = cluster.follower();
        restarted.process().kill();
        restarted.process().start();
        MureProcess agent = cluster.agent("a1");
        agent.kill();
        agent.start();
        cluster.join("late");
        assertThat(cluster.cli().run("explain").out()).contains("its root certificate is valid only from")
                .contains("mure swarm ca --rotate");
        cluster.cli().run("swarm", "ca", "--rotate", "--quiet").succeeded();
        assertThat(cluster.cli().run("explain").out()).doesNotContain("root certificate");
    }

    private static Network loopback() {
        assumeTrue(FaultRequirement.CLOCKS.isAvailable(), FaultRequirement.CLOCKS::toString);
        return new Network.Loopback();
    }
}
