package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades a cluster of an earlier release to this build, node by node and during a rolling update. Downgrades it again
 * while no new feature is in use, and checks that an older manager stops once one is.
 */
@Isolated("an agent that takes more than 15 s to restart loses its tasks, and older versions start slowly")
@Tag("upgrade")
class RollingUpgradeIT {

    /** Exit code of a manager that finds data written by a newer version. */
    private static final int EXIT_UNSUPPORTED = 72;

    /**
     * Feature level of the field that represents all new features here: the releases below that level lack it, and both
     * managers and agents must support it.
     */
    private static final int NEW_FEATURE_LEVEL = 10;
    /** Releases of this level and later have the field above, and are tested with a domain instead. */
    private static final int DOMAINS_LEVEL = 12;
    private static final String REJECTION = "target=bridge: needs a newer version on m";

    @Test
    @Tag("ci")
    void upgradesFromTheLatestRelease() throws IOException {
        upgradeAndDowngrade(PreviousVersion.commits().getLast());
    }

    @ParameterizedTest
    @MethodSource("olderReleases")
    @Tag("long")
    void upgradesFromAnOlderRelease(String commit) {
        upgradeAndDowngrade(commit);
    }

    @Test
    @EnabledIfSystemProperty(named = "mure.previous", matches = ".+")
    void upgradesFromTheGivenCommit() {
        upgradeAndDowngrade(System.getProperty("mure.previous"));
    }

    @ParameterizedTest
    @MethodSource("releases")
    @Tag("long")
    void statesAreEqualAfterAStaggeredUpgrade(String commit) throws IOException {
        StaggeredUpgrade.from(PreviousVersion.distribution(commit));
    }

    static List<String> olderReleases() throws IOException {
        List<String> commits = releases();
        commits.remove(PreviousVersion.commits().getLast());
        return commits;
    }

    /** Returns all releases, unless the property {@code mure.releases} names some of them. */
    static List<String> releases() throws IOException {
        List<String> commits = new ArrayList<>(PreviousVersion.commits());
        String selected = System.getProperty("mure.releases");
        if (selected != null) {
            commits.removeIf(commit -> !selected.contains(commit));
        }
        return commits;
    }

    private static void upgradeAndDowngrade(String commit) {
        Distribution previous = PreviousVersion.distribution(commit);
        Distribution current = Distribution.ofThisBuild();
        Network network = new Network.Loopback();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(3, 3), new AgentRuntime.Processes(), network, previous)) {
            TestImages.addTo(cluster);
            try {
                FaultRounds rounds = new FaultRounds(cluster, network, RegisterClients.Workload.SWAPS);
                int previousLevel = cluster.control().nodes().stream()
                        .mapToInt(node -> node.getNode().getManager().getFeatureLevel()).max().orElseThrow();
                if (previousLevel >= DOMAINS_LEVEL) {
                    upgradeAndDowngradeWithADomain(cluster, rounds, previous, current);
                    return;
                }
                assertThat(createWithNewFeature(cluster.cli(current)).err()).contains(REJECTION);
                rounds.run("managers-upgraded", () -> switchManagersTo(cluster, current));
                rounds.run("agents-upgraded", () -> switchAgentsTo(cluster, current));
                rounds.run("leader-killed-after-the-upgrade", () -> killAndRestartLeader(cluster));
                rounds.run("agents-downgraded", () -> switchAgentsTo(cluster, previous));
                rounds.run("managers-downgraded", () -> switchManagersTo(cluster, previous));
                ManagerNode upgraded = cluster.follower();
                cluster.restartFrom(upgraded, current);
                cluster.awaitReady();
                // The CLI checks the leader's level itself. A downgraded manager may still be listed with the level of
                // this version.
                assertThat(createWithNewFeature(cluster.cli(current).with("MURE_HOST", upgraded.host())).err())
                        .contains(REJECTION);
                assertThatThrownBy(() -> cluster.manager(upgraded.name()).control().create(specWithNewFeature()))
                        .hasMessageContaining(REJECTION);
                rounds.run("managers-upgraded-again", () -> switchManagersTo(cluster, current));
                useNewFeature(cluster, current);
                rounds.run("agents-upgraded-again", () -> switchAgentsTo(cluster, current));
                assertThat(cluster.cli(current).run("service", "scale", "new=2").exitCode()).isZero();
                rounds.run("older-manager-shut-out", () -> assertOlderManagerExits(cluster, previous, current));
            } catch (AssertionError | RuntimeException e) {
                Path logDirectory = Path.of("target", "mure-logs", "RollingUpgradeIT", commit).toAbsolutePath();
                cluster.logs().copyTo(logDirectory);
                throw new AssertionError(e.getMessage() + "\nLogs: " + logDirectory + cluster.logs().tails(), e);
            }
        }
    }

    /** Changes a domain's port and rolls that back with each mix of releases, none of which raises the level. */
    private static void upgradeAndDowngradeWithADomain(ClusterHarness cluster, FaultRounds rounds,
            Distribution previous,
            Distribution current) {
        MureCli mure = cluster.cli(current);
        mure.run("service", "create", "--name", "site", "--domain", "site.test:80,tls=off", "--update-monitor", "1s",
                "--rollback-monitor", "1s", "web:1").succeeded();
        rounds.run("managers-upgraded", () -> switchManagersTo(cluster, current));
        updateAndRollBackSite(cluster, mure);
        assertThat(cluster.reader().cluster().getCluster().getStateQuotaBytes()).as("the default quota").isPositive();
        mure.run("swarm", "update", "--state-quota", "100MiB").succeeded();
        rounds.run("agents-upgraded", () -> switchAgentsTo(cluster, current));
        updateAndRollBackSite(cluster, mure);
        rounds.run("leader-killed-after-the-upgrade", () -> killAndRestartLeader(cluster));
        rounds.run("managers-downgraded", () -> switchManagersTo(cluster, previous));
        mure.run("service", "update", "--force", "site").succeeded();
        awaitSite(cluster);
        rounds.run("agents-downgraded", () -> switchAgentsTo(cluster, previous));
        rounds.run("managers-upgraded-again", () -> switchManagersTo(cluster, current));
        updateAndRollBackSite(cluster, mure);
        assertThat(cluster.reader().cluster().getCluster().getFeatureLevel()).isEqualTo(DOMAINS_LEVEL);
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

    private static CliResult createWithNewFeature(MureCli mure) {
        return mure.run("service", "create", "--detach", "--network", "bridge", "--name", "new",
                "redis:3.0.6");
    }

    /** Returns the same spec for an API client, which does not check the manager's version. */
    private static ServiceSpec specWithNewFeature() {
        ServiceSpec.Builder spec = Specs.service("new", "redis:3.0.6", 1).toBuilder();
        spec.getTaskBuilder().addNetworksBuilder().setTarget("bridge");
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
        assertThat(cluster.reader().cluster().getCluster().getFeatureLevel()).isEqualTo(NEW_FEATURE_LEVEL);
    }

    /** Downgrades a manager whose log and snapshots now require the newer version, and asserts that it exits. */
    private static void assertOlderManagerExits(ClusterHarness cluster, Distribution previous, Distribution current) {
        ManagerNode old = cluster.restartFrom(cluster.follower(), previous);
        // The manager replays six rounds of log entries before it reaches an unsupported one.
        await("the older manager exits").atMost(Duration.ofMinutes(3)).until(() -> !old.process().isAlive());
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
