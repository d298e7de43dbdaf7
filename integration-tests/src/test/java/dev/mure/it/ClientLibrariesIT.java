package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.ContainerSpec;
import com.github.dockerjava.api.model.Event;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.Service;
import com.github.dockerjava.api.model.ServiceModeConfig;
import com.github.dockerjava.api.model.ServiceReplicatedModeOptions;
import com.github.dockerjava.api.model.ServiceSpec;
import com.github.dockerjava.api.model.TaskSpec;
import com.github.dockerjava.api.model.UpdateConfig;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.httpclient5.ApacheDockerHttpClient;
import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import dev.mure.v1.RolloutState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests Docker client libraries against a follower. */
@Tag("long")
@Tag("clients")
@Order(SharedCluster.POOLED_ORDER)
class ClientLibrariesIT {

    /** The npm package and version to install. */
    private static final String DOCKERODE = "dockerode@5.0.1";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private static Path socket() {
        return SHARED.get().follower().dataDir().resolve("mure.sock");
    }

    private static DockerClient dockerJava() {
        DefaultDockerClientConfig config = DefaultDockerClientConfig.createDefaultConfigBuilder()
                .withDockerHost("unix://" + socket()).withDockerConfig("/dev/null").build();
        return DockerClientImpl.getInstance(config,
                new ApacheDockerHttpClient.Builder().dockerHost(config.getDockerHost()).build());
    }

    @Test
    void dockerJavaRunsAService() throws IOException, InterruptedException {
        try (DockerClient docker = dockerJava()) {
            String id = docker.createServiceCmd(spec("counting:1")).exec().getId();
            ObservedService service = new ObservedService(SHARED.get(), "java");
            service.awaitRunning(1, 2);
            assertThat(logLines(docker, id)).isNotEmpty().allMatch(line -> line.matches("[0-9]+"));

            Service original = docker.inspectServiceCmd("java").exec();
            assertThat(original.getId()).isEqualTo(id);
            docker.updateServiceCmd(id, spec("steered:1")).withVersion(version(docker, id)).exec();
            service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
            service.awaitRunning(2, 2);

            // docker-java has no rollback option, so programs resend the spec that they read earlier.
            docker.updateServiceCmd(id, original.getSpec()).withVersion(version(docker, id)).exec();
            service.awaitRunning(3, 2);
            assertThat(docker.inspectServiceCmd(id).exec().getSpec()).isEqualTo(original.getSpec());
            docker.removeServiceCmd(id).exec();
            assertThat(eventActions(docker, id)).startsWith("create", "update").endsWith("remove");
        }
    }

    private static ServiceSpec spec(String image) {
        return new ServiceSpec().withName("java")
                .withTaskTemplate(new TaskSpec().withContainerSpec(new ContainerSpec().withImage(image)))
                .withMode(new ServiceModeConfig().withReplicated(new ServiceReplicatedModeOptions().withReplicas(2)))
                .withUpdateConfig(new UpdateConfig().withMonitor(TimeUnit.SECONDS.toNanos(1)));
    }

    private static long version(DockerClient docker, String id) {
        return Objects.requireNonNull(
                Objects.requireNonNull(docker.inspectServiceCmd(id).exec().getVersion()).getIndex());
    }

    private static List<String> eventActions(DockerClient docker, String id) throws InterruptedException {
        List<String> actions = new CopyOnWriteArrayList<>();
        docker.eventsCmd().withSince("1").withUntil(Long.toString(Instant.now().getEpochSecond() + 1))
                .withEventTypeFilter("service").exec(new ResultCallback.Adapter<Event>() {
                    @Override
                    public void onNext(Event event) {
                        if (id.equals(Objects.requireNonNull(event.getActor()).getId())) {
                            actions.add(event.getAction());
                        }
                    }
                }).awaitCompletion(1, TimeUnit.MINUTES);
        return actions;
    }

    private static List<String> logLines(DockerClient docker, String id) throws InterruptedException {
        List<String> lines = new CopyOnWriteArrayList<>();
        docker.logServiceCmd(id).withStdout(true).withTail(5).exec(new ResultCallback.Adapter<Frame>() {
            @Override
            public void onNext(Frame frame) {
                lines.add(new String(frame.getPayload(), StandardCharsets.UTF_8).strip());
            }
        }).awaitCompletion();
        return lines;
    }

    @Test
    void dockerodeRunsAService() {
        MureCli shell = SHARED.get().cli();
        assumeTrue(shell.type("node --version && npm --version").exitCode() == 0, "node is not installed");
        Path modules = Path.of("target", "dockerode").toAbsolutePath();
        CliResult installed = shell.type("npm install --prefix " + modules + " --no-audit --no-fund --ignore-scripts "
                + DOCKERODE);
        assumeTrue(installed.exitCode() == 0, () -> "npm install failed: " + installed.err());
        assertThat(shell.with("NODE_PATH", modules.resolve("node_modules").toString())
                .type("node " + Path.of("src/test/resources/dockerode.js").toAbsolutePath() + " " + socket())
                .succeeded()).isEqualTo("""
                        created with 2 replicas of counting:1
                        its tasks count
                        updated to steered:1
                        back at counting:1
                        removed
                        events: create update remove
                        """);
    }

    @Test
    void dockerPyRunsAService() {
        MureCli shell = SHARED.get().cli();
        Path script = Path.of("src/test/resources/dockerpy.py").toAbsolutePath();
        assertThat(shell.type(ThirdPartyTools.program("python3") + " " + script + " " + socket())
                .succeeded()).isEqualTo("""
                        created with {'Replicated': {'Replicas': 2}}
                        its tasks count: True
                        updated
                        back
                        events: create remove update
                        """);
    }
}
