package dev.mure.it.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.it.golden.GoldenText;
import dev.mure.it.golden.RecordedCommand;
import dev.mure.it.golden.SwarmTranscript;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Mure responds to the Docker CLI as a recorded Docker Swarm did. As in the recording, there are three
 * managers and two workers, each on its own host with an engine. The transcript is replayed last, because it changes
 * the cluster.
 */
@Tag("long")
@Tag("docker-api")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DockerTranscriptIT {

    private static final List<String> NODES = List.of("m1", "m2", "m3", "w4", "w5");
    private static final EngineHosts HOSTS = new EngineHosts(NODES.toArray(String[]::new));
    private static final SwarmTranscript TRANSCRIPT = SwarmTranscript.load();
    private static final Pattern SWARM_IN_INFO = Pattern.compile("(?m)^ Swarm: .*\n(  .*\n)*");
    private static final String STACK = """
            version: "3.8"
            services:
              web: {image: "redis:3.0.6", configs: [cfg], deploy: {replicas: 2}}
              db: {image: "redis:3.0.7", networks: [back]}
            networks: {back: {}}
            configs: {cfg: {file: ./f.txt}}
            """;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(3, 0), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli docker = dockerAt(cluster.manager("m1").dataDir().resolve("docker.sock"));

    @TempDir
    Path directory;

    @BeforeAll
    static void startAgents() {
        // The client 28 that install-tools provides was built without its version number.
        assumeTrue(SHARED.get().cli().type("docker --version").out().matches("(?s)Docker version (28\\.|unknown).*"),
                "the transcript was recorded with client version 28; other versions print different text");
        for (String node : NODES) {
            HostImages.createBusybox(HOSTS.engine(node).api());
            HOSTS.shareMounts(node);
            SHARED.get().join(node);
        }
    }

    private MureCli dockerAt(Path socket) {
        return cluster.cli().with("DOCKER_HOST", "unix://" + socket);
    }

    @Test
    @Order(1)
    void runsTheTutorialAsWritten() {
        String inspect = "docker service inspect --pretty redis";
        assertThat(docker.type("docker service create --replicas 3 --name redis --update-delay 10s redis:3.0.6")
                .succeeded()).endsWith(" converged\n");
        tutorial("inspect-created").assertMatches(docker.type(inspect).succeeded());
        tutorial("ps-created").assertMatchesTable(docker.type("docker service ps redis").succeeded());

        assertThat(docker.type("docker service update --image redis:3.0.7 redis").succeeded())
                .startsWith("redis\n");
        new ObservedService(cluster, "redis").awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        tutorial("inspect-completed").assertMatches(docker.type(inspect).succeeded());
        assertThat(docker.type("docker service update redis").succeeded()).startsWith("redis\n");
        tutorial("ps-updated").assertMatchesTable(docker.type("docker service ps redis").succeeded());
        cluster.reset();
    }

    /** The tutorial shows a line that the Docker CLI no longer prints. */
    private static GoldenText tutorial(String step) {
        return GoldenText.load("tutorial/" + step + ".txt").without(" Strategy:\tSpread");
    }

    /** Traefik uses the addresses of tasks and nodes; dashboards use the labels of containers. */
    @Test
    @Order(2)
    void exposesTaskAddressesAndLabelsToProxiesAndDashboards() {
        docker.withInput(
                "services: {web: {image: 'redis:3.0.6', deploy: {placement: {constraints: [node.hostname==m1]}}}}")
                .type("docker stack deploy --detach -c - seen").succeeded();
        Task task = new ObservedService(cluster, "seen_web").awaitTask("it runs", ObservedService::isRunning);
        String container = task.getStatus().getContainer().getId();

        assertThat(inspect(task.getId(), "{{range .NetworksAttachments}}{{.Network.Spec.Name}} {{.Addresses}}{{end}}"))
                .startsWith("seen_default ["
                        + inspect(container, "{{.NetworkSettings.Networks.seen_default.IPAddress}}") + "/");
        assertThat(inspect("w4", "{{.Status.Addr}}")).isEqualTo(HOSTS.network().host("w4").address());
        assertThat(inspect(container, "{{.Config.Labels}}"))
                .contains("com.docker.stack.namespace:seen", "com.docker.swarm.task.id:" + task.getId());
        assertThat(docker.type("docker ps -q --no-trunc --filter is-task=true").succeeded()).contains(container);
        assertThat(docker.type("docker ps -q --no-trunc --filter is-task=false").succeeded()).doesNotContain(container);
        assertThat(docker.type("docker ps -q --no-trunc --filter label=com.docker.swarm.task").succeeded())
                .contains(container);
        assertThat(docker.type("docker info --format '{{.Name}}'").succeeded().strip())
                .isEqualTo(inspect("m1", "{{.Description.Hostname}}"));

        docker.type("docker stack rm --detach=false seen").succeeded();
        assertThat(cluster.control().tasks()).isEmpty();
    }

    private String inspect(String object, String format) {
        return docker.type("docker inspect --format '" + format + "' " + object).succeeded().strip();
    }

    @Test
    @Order(3)
    void matchesTheRecordedTranscript() throws IOException {
        Files.writeString(directory.resolve("f.txt"), "hello\n");
        assertThat(TRANSCRIPT.exchanges()).hasSize(75);
        for (RecordedCommand recorded : TRANSCRIPT.exchanges()) {
            prepare(recorded);
            if (recorded.isReadOnly()) {
                CommandWaits.awaiting(recorded.command()).untilAsserted(() -> assertMatchesRecording(recorded));
            } else {
                assertMatchesRecording(recorded);
            }
        }
        // Includes m3, which was demoted and promoted again.
        cluster.awaitReady();
    }

    /** Repeats the actions and waits that happened between the recorded commands. */
    private void prepare(RecordedCommand next) throws IOException {
        if (next.matches("service (scale|update|rollback) .*redis(=5)?|service inspect redis --format .*")) {
            await("redis has converged").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> cluster.control().service("redis"), DockerTranscriptIT::isSettled);
        } else if (next.matches("service ps --no-trunc redis")) {
            CommandWaits.awaiting("the first revision is stable").untilAsserted(
                    () -> assertThat(cluster.cli().run("service", "history", "redis").out()).contains("stable"));
        } else if (next.matches("stack deploy .*")) {
            Path file = directory.resolve("stack.yml");
            Files.writeString(file, Files.exists(file) ? STACK.replace("3.0.6", "3.0.7") : STACK);
        }
    }

    private static boolean isSettled(ServiceView service) {
        return switch (service.getRollout().getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> false;
            case ROLLOUT_STATE_PAUSED -> true;
            default -> service.getRunningTasks() == service.getDesiredTasks();
        };
    }

    private void assertMatchesRecording(RecordedCommand recorded) {
        RecordedCommand actual = run(docker, recorded.command());
        assertThat(actual.masked()).as("$ %s%n%s", actual.command(), actual.output())
                .isEqualTo(TRANSCRIPT.expected(adaptToThisHost(recorded)));
    }

    /**
     * Replaces the recorded details of the engine and its host with those that the local engine reports when queried
     * directly.
     */
    private RecordedCommand adaptToThisHost(RecordedCommand recorded) {
        if (!recorded.matches("version|info")) {
            return recorded;
        }
        // In a swarm, the engine's name is also the node's hostname.
        String localOutput = run(dockerAt(HOSTS.engine("m1").socket()), recorded.command()).output()
                .replaceFirst("(?m)^ Name: .*", " Name: m1");
        Matcher swarm = SWARM_IN_INFO.matcher(recorded.output());
        return recorded.withOutput(
                swarm.find() ? SWARM_IN_INFO.matcher(localOutput).replaceFirst(swarm.group()) : localOutput);
    }

    private RecordedCommand run(MureCli user, String command) {
        // The commands were recorded without their quotes.
        CliResult result = user.type("cd " + directory + " && " + command.replaceAll("\\{\\{.*}}", "'$0'") + " 2>&1");
        return new RecordedCommand(command, result.out(), result.exitCode());
    }

    @Test
    void documentsEveryDifferenceInTheManual() throws IOException {
        assertThat(Files.readString(Path.of("../docs/reference/details/docker-differences.md"))).contains(
                TRANSCRIPT.differences().stream().flatMap(difference -> difference.manualExcerpts().stream()).toList());
    }
}
