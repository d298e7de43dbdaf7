package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.v1.RolloutState;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests services whose image is available only from a password-protected registry. */
@Tag("long")
@Tag("images")
class PrivateImageIT {

    private static final int REPLICAS = 3;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(3, 2), () -> ENGINE.get().socket());

    private static PrivateRegistry registry;

    @BeforeAll
    static void startRegistry() {
        assumeTrue(PrivateRegistry.isInstalled() || DockerEngine.isRequired(), "docker-registry is not installed");
        registry = PrivateRegistry.start();
    }

    @AfterAll
    static void stopRegistry() {
        if (registry != null) {
            registry.close();
        }
    }

    @Test
    void pullsWithALoginAndFollowsARepushedTagAcrossALeaderFailure(@TempDir Path otherConfig) throws IOException {
        ClusterHarness cluster = SHARED.get();
        String image = registry.name() + "/team/app:1";
        registry.push(ENGINE.get(), "redis:3.0.6", image);
        MureCli user = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory());
        MureCli other = cluster.cli().with("DOCKER_CONFIG", otherConfig.toString());
        String[] create = {"service", "create", "--name", "app", "--replicas", Integer.toString(REPLICAS),
            "--update-monitor", "1s", "--with-registry-auth", image};

        assertRejected(other.run(create), "no login for registry " + registry.name() + ": run 'docker login "
                + registry.name() + "' first");
        Files.writeString(otherConfig.resolve("config.json"), registry.config("wrong"));
        assertRejected(other.run(create), "registry " + registry.name() + " refuses " + image + " to the login of me");
        assertThat(cluster.control().services()).extracting(service -> service.getSpec().getName())
                .doesNotContain("app");

        CliResult created = user.run(create);
        created.succeeded();
        assertThat(created.err()).isEmpty();
        ObservedService app = new ObservedService(cluster, "app");
        app.awaitRunning(1, REPLICAS);
        List<Task> before = app.tasks();
        String firstDigest = onlyDigest(before);
        assertRejected(other.run("service", "update", "--image", registry.name() + "/team/app:2", "app"),
                "No such image: " + registry.name() + "/team/app:2");
        assertThat(other.run("service", "update", "--image", image, "app").succeeded()).startsWith("app\n");
        assertThat(app.tasks()).as("after an update to the same image").hasSize(REPLICAS);

        registry.push(ENGINE.get(), "redis:3.0.7", image);
        ManagerNode leader = cluster.awaitLeader();
        other.run("service", "update", "--detach", "--image", image, "app").succeeded();
        leader.process().kill();

        app.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        app.assertEachSlotReplacedOnce(before, 2);
        assertThat(onlyDigest(app.runningTasks(2))).isNotEqualTo(firstDigest);
        assertThat(user.run("service", "inspect", "app").succeeded()).doesNotContain(PrivateRegistry.PASSWORD);
        for (MureProcess agent : cluster.agents()) {
            assertThat(agent.log()).doesNotContain(PrivateRegistry.PASSWORD);
        }
    }

    @Test
    void dockerCliDetectsARepushedTag() throws IOException {
        ClusterHarness cluster = SHARED.get();
        String image = registry.name() + "/team/seen:1";
        registry.push(ENGINE.get(), "redis:3.0.6", image);
        MureCli docker = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory())
                .with("DOCKER_HOST", "unix://" + cluster.follower().dataDir().resolve("mure.sock"));
        CliResult created = docker.type("docker service create --name seen --replicas 2 --update-monitor 1s"
                + " --with-registry-auth " + image);
        created.succeeded();
        assertThat(created.err()).isEmpty();
        ObservedService seen = new ObservedService(cluster, "seen");
        List<Task> before = seen.tasks();
        String update = "docker service update --with-registry-auth --image " + image + " seen";
        docker.type(update).succeeded();
        assertThat(seen.tasks()).as("after an update to the same image").hasSize(2);

        registry.push(ENGINE.get(), "redis:3.0.7", image);
        docker.type(update).succeeded();
        seen.assertEachSlotReplacedOnce(before, 2);
        assertThat(onlyDigest(seen.runningTasks(2))).isNotEqualTo(onlyDigest(before));

        registry.stop();
        try {
            CliResult withoutRegistry = docker.type("docker service update --detach --with-registry-auth --image "
                    + image.replace(":1", ":2") + " seen");
            withoutRegistry.succeeded();
            assertThat(withoutRegistry.err()).containsOnlyOnce("could not be accessed on a registry to record");
        } finally {
            registry.restart();
        }
        docker.type("docker service rm seen").succeeded();
    }

    @Test
    void resolvesABareTagFromTheDockerApiWhenTasksAreReplaced() {
        ClusterHarness cluster = SHARED.get();
        String image = registry.name() + "/team/bare:1";
        registry.push(ENGINE.get(), "redis:3.0.6", image);
        MureCli user = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory())
                .with("DOCKER_HOST", "unix://" + cluster.follower().dataDir().resolve("mure.sock"));
        user.run("service", "create", "--name", "bare", "--with-registry-auth", image).succeeded();
        ObservedService bare = new ObservedService(cluster, "bare");
        String firstDigest = onlyDigest(bare.tasks());
        String inspectImage = "docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' bare";
        assertThat(user.type(inspectImage).succeeded().strip()).isEqualTo(image + '@' + firstDigest);

        registry.push(ENGINE.get(), "redis:3.0.7", image);
        user.type("docker service update --detach --force bare").succeeded();
        bare.awaitRunning(2, 1);
        assertThat(onlyDigest(bare.runningTasks(2))).as("sent back with its digest").isEqualTo(firstDigest);

        user.type("docker service update --detach --no-resolve-image --image " + image + " bare").succeeded();
        user.type("docker service scale --detach bare=2").succeeded();
        bare.awaitRunning(2, 2);
        assertThat(onlyDigest(bare.runningTasks(2))).as("scaled with the bare tag").isEqualTo(firstDigest);

        user.type("docker service update --detach --force bare").succeeded();
        bare.awaitRunning(3, 2);
        assertThat(onlyDigest(bare.runningTasks(3))).isNotEqualTo(firstDigest);
        assertThat(user.type(inspectImage).succeeded().strip()).isEqualTo(image);

        user.type("docker service update --detach --no-resolve-image --image redis:3.0.6 bare").succeeded();
        bare.awaitRunning(4, 2);
        user.type("docker service rm bare").succeeded();
    }

    @Test
    void stackDeployResolvesTagsAgain() throws IOException {
        String image = registry.name() + "/team/store:latest";
        registry.push(ENGINE.get(), "redis:3.0.6", image);
        MureCli user = SHARED.get().cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory()).withInput("""
                services:
                  store:
                    image: %s
                    command: /usr/bin/redis-server --port 0 --unixsocket /tmp/redis.sock
                    network_mode: host
                    deploy: {update_config: {monitor: 1s}}
                """.formatted(image));
        String[] deploy = {"stack", "deploy", "--with-registry-auth", "-c", "-", "shop"};
        user.run(deploy).succeeded();
        ObservedService store = new ObservedService(SHARED.get(), "shop_store");
        String firstDigest = onlyDigest(store.tasks());
        assertThat(user.run(deploy).succeeded()).isEqualTo("Stack shop is up to date\n");

        registry.push(ENGINE.get(), "redis:3.0.7", image);
        assertThat(user.run("stack", "deploy", "--resolve-image", "changed", "-c", "-", "shop").succeeded())
                .isEqualTo("Stack shop is up to date\n");
        user.run(deploy).succeeded();

        assertThat(onlyDigest(store.runningTasks(2))).isNotEqualTo(firstDigest);
        user.run("stack", "rm", "shop").succeeded();
    }

    @Test
    void updateWaitsForAnUnreachableRegistry() throws IOException {
        ClusterHarness cluster = SHARED.get();
        String image = registry.name() + "/team/calm:";
        registry.push(ENGINE.get(), "redis:3.0.6", image + 1);
        registry.push(ENGINE.get(), "redis:3.0.7", image + 2);
        MureCli user = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory());
        user.run("service", "create", "--name", "calm", "--replicas", "2", "--stop-grace-period", "1s",
                "--update-monitor", "1s", "--with-registry-auth", image + 1).succeeded();
        ObservedService calm = new ObservedService(cluster, "calm");
        List<Task> before = calm.tasks();

        registry.stop();
        try {
            user.run("service", "update", "--detach", "--no-resolve-image", "--image", image + 2,
                    "--update-failure-action", "rollback", "--update-start-deadline", "2s", "calm").succeeded();
            await("the first slot's clock is paused").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> {
                List<SlotProgress> slots = cluster.control().service("calm").getRollout().getSlotsList();
                return !slots.isEmpty() && slots.getFirst().getDeadlineClockMillis() == 0;
            });
            assertThat(cluster.cli().run("explain", "calm").out())
                    .contains(": registry " + registry.name() + " is out of reach (");
        } finally {
            registry.restart();
        }
        calm.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        calm.assertEachSlotReplacedOnce(before, 2);
    }

    @Test
    void newLoginStartsRejectedTasksWithoutReplacingRunningOnes(@TempDir Path before) throws IOException {
        ClusterHarness cluster = SHARED.get();
        String image = registry.name() + "/team/late:1";
        registry.push(ENGINE.get(), "redis:3.0.6", image);
        Files.writeString(before.resolve("config.json"), registry.config(PrivateRegistry.PASSWORD));
        registry.replaceUser("you");
        try {
            cluster.cli().with("DOCKER_CONFIG", before.toString())
                    .run("service", "create", "--detach", "--name", "late",
                            "--replicas", "2", "--restart-delay", "1h", "--with-registry-auth", "--no-resolve-image",
                            image)
                    .succeeded();
            ObservedService late = new ObservedService(cluster, "late");
            late.awaitTask("one was rejected", task -> task.getStatus().getError().contains("to the login of me"));
            MureCli renewed = cluster.cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory());
            renewed.run("service", "update", "--detach", "--with-registry-auth", "late").succeeded();
            late.awaitRunning(1, 2);
            List<Task> running = late.runningTasks(1);
            renewed.run("service", "update", "--with-registry-auth", "late").succeeded();
            assertThat(late.runningTasks(1)).isEqualTo(running);
        } finally {
            registry.replaceUser(PrivateRegistry.USER);
        }
    }

    private static String onlyDigest(List<Task> tasks) {
        List<String> digests =
                tasks.stream().map(task -> task.getStatus().getContainer().getImageDigest()).distinct().toList();
        assertThat(digests).singleElement().asString().startsWith("sha256:");
        return digests.getFirst();
    }

    private static void assertRejected(CliResult result, String message) {
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(1);
        assertThat(result.err()).startsWith("mure: ").contains(message).hasLineCount(1);
    }
}
