package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.features.FeatureLevel;
import dev.mure.it.Specs;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.services.PacedLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Isolated;
import org.opentest4j.TestAbortedException;

/**
 * Upgrades a cluster of the previous release to this build, node by node and during a rolling update. Downgrades it again
 * while no new feature is in use, and checks that an older manager stops once one is.
 */
@Isolated("an agent that takes more than 15 s to restart loses its tasks, and older versions start slowly")
@Tag("upgrade")
class RollingUpgradeIT {

    /** Exit code of a manager that finds data written by a newer version. */
    private static final int EXIT_UNSUPPORTED = 72;

    /** Represents all new features: this build is told that the previous release lacks it. */
    private static final String NEW_FIELD = "mure.v1.TaskSpec.pre_stop";
    private static final String REJECTION = "needs a newer version on m";

    @Test
    @Tag("ci")
    void upgradesFromThePreviousRelease() {
        withCluster(PreviousVersion.commit(), RollingUpgradeIT::upgradeAndDowngradeManagers);
    }

    @Test
    @Tag("long")
    void upgradesAgainAfterAWholeDowngrade() {
        withCluster(PreviousVersion.commit(), RollingUpgradeIT::upgradeDowngradeAndUpgradeAgain);
    }

    @Test
    @EnabledIfSystemProperty(named = "mure.previous", matches = ".+")
    void upgradesFromTheGivenCommit() {
        withCluster(System.getProperty("mure.previous"), RollingUpgradeIT::upgradeDowngradeAndUpgradeAgain);
    }

    @Test
    @Tag("long")
    void aNewFeatureWaitsForTheUpgradeAndPreventsADowngrade() {
        withCluster(PreviousVersion.commit(), RollingUpgradeIT::upgradeAndUseNewFeature);
    }

    @Test
    @Tag("long")
    void statesAreEqualAfterAStaggeredUpgrade() throws IOException {
        StaggeredUpgrade.from(PreviousVersion.distribution(PreviousVersion.commit()));
    }

    private static void withCluster(String commit, BiConsumer<ClusterHarness, Distribution> test) {
        Distribution previous = PreviousVersion.distribution(commit);
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(3, 3), new AgentRuntime.Processes(), new Network.Loopback(),
                        previous)) {
            TestImages.addTo(cluster);
            try {
                test.accept(cluster, previous);
            } catch (TestAbortedException e) {
                throw e;
            } catch (AssertionError | RuntimeException e) {
                Path logDirectory = Path.of("target", "mure-logs", "RollingUpgradeIT", commit).toAbsolutePath();
                cluster.logs().copyTo(logDirectory);
                throw new AssertionError(e.getMessage() + "\nLogs: " + logDirectory + cluster.logs().tails(), e);
            }
        }
    }

    /** Changes a domain's port and rolls that back with each mix of releases, none of which prevents a downgrade. */
    private static void upgradeAndDowngradeManagers(ClusterHarness cluster, Distribution previous) {
        Distribution current = Distribution.ofThisBuild();
        FaultRounds rounds = roundsOn(cluster);
        MureCli mure = cluster.cli(current);
        mure.run("service", "create", "--name", "site", "--domain", "site.test:80,tls=off", "--update-monitor", "1s",
                "--rollback-monitor", "1s", "web:1").succeeded();
        rounds.run("managers-upgraded", () -> switchManagersTo(cluster, current));
        updateAndRollBackSite(cluster, mure);
        assertThat(cluster.reader().cluster().getCluster().getStateQuotaBytes()).as("the default quota").isPositive();
        mure.run("swarm", "update", "--state-quota", "100MiB").succeeded();
        rounds.run("agents-upgraded", () -> switchAgentsTo(cluster, current));
        updateAndRollBackSite(cluster, mure);
        rounds.run("managers-downgraded", () -> switchManagersTo(cluster, previous));
        mure.run("service", "update", "--force", "site").succeeded();
        awaitSite(cluster);
    }

    private static void upgradeDowngradeAndUpgradeAgain(ClusterHarness cluster, Distribution previous) {
        upgradeAndDowngradeManagers(cluster, previous);
        Distribution current = Distribution.ofThisBuild();
        FaultRounds rounds = roundsOn(cluster);
        rounds.run("agents-downgraded", () -> switchAgentsTo(cluster, previous));
        rounds.run("managers-upgraded-again", () -> switchManagersTo(cluster, current));
        updateAndRollBackSite(cluster, cluster.cli(current));
        rounds.run("agents-upgraded-again", () -> switchAgentsTo(cluster, current));
        rounds.run("leader-killed-after-the-upgrade", () -> killAndRestartLeader(cluster));
        assertThat(cluster.reader().cluster().getCluster().getFeatureLevel()).isEqualTo(FeatureLevel.MINIMUM);
        assertThat(cluster.reader().cluster().getCluster().getStateQuotaBytes()).as("the quota after older leaders")
                .isEqualTo(100 << 20);
    }

    private static void updateAndRollBackSite(ClusterHarness cluster, MureCli mure) {
        mure.run("service", "update", "--image", "web:2", "--domain-add", "site.test:81,tls=off", "site").succeeded();
        mure.run("service", "rollback", "site").succeeded();
        assertThat(mure.run("domain", "ls", "--format", "{{.Target}}").succeeded()).isEqualTo("80\n");
        awaitSite(cluster);
    }

    private static void awaitSite(ClusterHarness cluster) {
        await("the domain is served").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> PacedLoad.succeeds("site.test", cluster.httpPort()));
    }

    private static void upgradeAndUseNewFeature(ClusterHarness cluster, Distribution previous) {
        Distribution current = withNewField(Distribution.ofThisBuild());
        FaultRounds rounds = roundsOn(cluster);
        assertThat(createWithNewFeature(cluster.cli(current)).err()).contains(REJECTION);

        switchManagersTo(cluster, current);
        switchManagersTo(cluster, previous);
        ManagerNode upgraded = cluster.restartFrom(cluster.follower(), current);
        cluster.awaitReady();
        // The CLI checks the leader's level itself. A downgraded manager may still be listed with the level of this
        // version.
        assertThat(createWithNewFeature(cluster.cli(current).with("MURE_HOST", upgraded.host())).err())
                .contains(REJECTION);
        assertThatThrownBy(() -> upgraded.control().create(specWithNewFeature())).hasMessageContaining(REJECTION);

        switchManagersTo(cluster, current);
        useNewFeature(cluster, current);
        rounds.run("agents-upgraded", () -> switchAgentsTo(cluster, current));
        cluster.cli(current).run("service", "scale", "new=2").succeeded();
        rounds.run("older-manager-shut-out", () -> assertOlderManagerExits(cluster, previous, current));
    }

    private static Distribution withNewField(Distribution build) {
        Map<String, String> environment = new HashMap<>(build.environment());
        environment.put("MURE_TEST_NEW_FIELD", NEW_FIELD);
        return new Distribution(build.launcher(), environment);
    }

    private static FaultRounds roundsOn(ClusterHarness cluster) {
        return new FaultRounds(cluster, new Network.Loopback(), RegisterClients.Workload.SWAPS);
    }

    private static CliResult createWithNewFeature(MureCli mure) {
        return mure.run("service", "create", "--detach", "--pre-stop", "true", "--name", "new", "redis:3.0.6");
    }

    /** Returns the same spec for an API client, which does not check the manager's version. */
    private static ServiceSpec specWithNewFeature() {
        ServiceSpec.Builder spec = Specs.service("new", "redis:3.0.6", 1).toBuilder();
        spec.getTaskBuilder().addPreStopBuilder().addCommand("true");
        return spec.build();
    }

    /** Creates the service while all agents still run the previous version. */
    private static void useNewFeature(ClusterHarness cluster, Distribution current) {
        CliResult created = createWithNewFeature(cluster.cli(current));
        assertThat(created.exitCode()).as(created.err()).isZero();
        await("the reason why the task waits").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(
                        cluster.cli(current).run("service", "ps", "--no-trunc", "new").out())
                        .contains("3 nodes run an older agent"));
        assertThat(cluster.reader().cluster().getCluster().getFeatureLevel()).isEqualTo(FeatureLevel.CURRENT);
    }

    /** Downgrades a manager whose log and snapshots now require the newer version, and asserts that it exits. */
    private static void assertOlderManagerExits(ClusterHarness cluster, Distribution previous, Distribution current) {
        ManagerNode old = cluster.restartFrom(cluster.follower(), previous);
        await("the older manager exits").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> !old.process().isAlive());
        assertThat(old.process().awaitExit()).isEqualTo(EXIT_UNSUPPORTED);
        assertThat(old.process().log()).contains("install the version that the other managers run");
        cluster.awaitLeader();
        cluster.restartFrom(old, current);
        cluster.awaitReady();
    }

    private static void switchManagersTo(ClusterHarness cluster, Distribution version) {
        for (ManagerNode manager : cluster.managers()) {
            ManagerNode replacement = cluster.restartFrom(manager, version);
            cluster.awaitReady();
            assertThat(replacement.process().isAlive()).as("%s runs", replacement.name()).isTrue();
        }
    }

    private static void switchAgentsTo(ClusterHarness cluster, Distribution version) {
        for (MureProcess agent : List.copyOf(cluster.agents())) {
            cluster.restartFrom(agent, version);
            cluster.awaitReady();
        }
    }

    private static void killAndRestartLeader(ClusterHarness cluster) {
        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
        cluster.awaitLeader();
        leader.process().start();
    }
}
