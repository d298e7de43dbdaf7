package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.client.MureClient;
import dev.mure.client.RolloutEnd;
import dev.mure.client.outcome.SlotCounts;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.it.services.PacedLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.RunningCli;
import dev.mure.lab.internal.TestDirectory;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Domain;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateOutcome.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs one table of scenarios through the CLI, the Java client and the manual's Python program, which must report the
 * same outcome. The three run concurrently, each on a service of its own.
 */
@Tag("long")
@Tag("clients")
class UpdateOutcomeIT {

    private static final String PAGE = "reference/details/api-details.md";
    private static final Duration TIMEOUT = ExternalProject.TIMEOUT;
    private static final int SCALED_REPLICAS = 4;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private enum Client {
        CLI, JAVA, PYTHON;

        String service() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    enum Scenario {
        SUCCESS("redis:3.0.6", "redis:3.0.7", Result.SUCCEEDED, 0, "update completed"),
        PAUSE("redis:3.0.6", "redis:bad", Result.PAUSED, 10, "service update paused: update paused due to failure"),
        CANARY("redis:3.0.6", "redis:3.0.7", Result.PAUSED, 10, "service update paused: .*canary"),
        REPEATED_CALL("redis:3.0.6", "redis:3.0.7", Result.PAUSED, 10, "paused.*canary"),
        ROLLBACK("redis:3.0.6", "redis:bad", Result.ROLLED_BACK, 11, "service rolled back: rollback completed"),
        CONTINUE("redis:3.0.6", "redis:bad", Result.NOT_SERVING, 1, "service updated, but no task runs"),
        FAILED_JOB("migrate:1", "redis:bad", Result.JOB_FAILED, 13, "0 out of 1 tasks are complete"),
        FAILING_REQUESTS("web:erring", "web:1", Result.NOT_SERVING, 1, "service updated, but it fails its requests"),
        SCALING("redis:3.0.6", "", Result.SUCCEEDED, 0, "4 out of 4 tasks run"),
        KILLED_LEADER("redis:3.0.6", "redis:3.0.7", Result.SUCCEEDED, 0, "update completed"),
        REBUILT_TAG("app:1", "app:1", Result.SUCCEEDED, 0, "update completed");

        final String oldImage;
        final String newImage;
        final Result result;
        final int exitCode;
        final String reason;

        Scenario(String oldImage, String newImage, Result result, int exitCode, String reason) {
            this.oldImage = oldImage;
            this.newImage = newImage;
            this.result = result;
            this.exitCode = exitCode;
            this.reason = reason;
        }
    }

    private final TestDirectory home = TestDirectory.create();
    private ClusterHarness cluster = SHARED.get();
    private String imagePrefix = "";
    private ExternalProject project;

    @BeforeEach
    void createProject() throws Exception {
        project = new ExternalProject(home.path());
        String probe = "python3 -c 'import grpc, google.protobuf'; ls /usr/bin/grpc_python_plugin";
        assumeTrue(project.awaitExit(project.startShell(probe)) == 0, "not installed: " + probe);
    }

    @AfterEach
    void cleanUp() {
        project.close();
        home.close();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "REBUILT_TAG")
    void allClientsReportTheSameOutcome(Scenario scenario) throws Exception {
        run(scenario);
    }

    /** Only an engine has digests. */
    @Test
    void allClientsDeployARebuiltTag() throws Exception {
        assumeTrue(
                DockerEngine.isRequired()
                        || (DockerEngine.unavailableReason().isEmpty() && PrivateRegistry.isInstalled()),
                "needs an engine and docker-registry");
        try (DockerEngine engine = DockerEngine.start();
                PrivateRegistry registry = PrivateRegistry.start();
                ClusterHarness withEngine = ClusterHarness.start(ClusterShape.of(1, 1),
                        new AgentRuntime.Docker(engine.socket()), new Network.Loopback())) {
            cluster = withEngine;
            imagePrefix = registry.name() + "/";
            String tag = imagePrefix + Scenario.REBUILT_TAG.oldImage;
            registry.push(engine, "redis:3.0.6", tag);
            createServices(Scenario.REBUILT_TAG, request -> request.setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP)
                    .getRegistryLoginBuilder().setRegistry(registry.name()).setUsername(PrivateRegistry.USER)
                    .setPassword(PrivateRegistry.PASSWORD));
            registry.push(engine, "redis:3.0.7", tag);

            assertOutcome(Scenario.REBUILT_TAG);

            assertRunning(2, 2);
        }
    }

    private void run(Scenario scenario) throws Exception {
        cluster.reset();
        cluster.images().add("migrate:1", "exit 0");
        createServices(scenario, _ -> {});
        switch (scenario) {
            case REPEATED_CALL -> {
                assertOutcome(Scenario.CANARY);
                assertOutcome(scenario);
                assertRunning(1, 1);
            }
            case FAILING_REQUESTS -> {
                try (PacedLoad _ = load(Client.CLI);
                        PacedLoad _ = load(Client.JAVA);
                        PacedLoad _ = load(Client.PYTHON)) {
                    awaitEach("the old release is marked", service -> !cluster.control().control()
                            .listRevisions(ListRevisionsRequest.newBuilder().setService(service).build())
                            .getRevisions(0).getRevision().getFailedRequests().isEmpty());
                    assertOutcome(scenario);
                    // A pipeline that is retried must not turn green.
                    assertOutcome(scenario);
                }
            }
            case SCALING -> {
                assertOutcome(scenario);
                assertRunning(1, SCALED_REPLICAS);
            }
            default -> assertOutcome(scenario);
        }
    }

    private void createServices(Scenario scenario, Consumer<CreateServiceRequest.Builder> options) throws IOException {
        Files.deleteIfExists(project.directory().resolve("deploy.pem"));
        cluster.cli()
                .type("cd " + project.directory() + " && " + ExternalProject.codeBlock("clients.md", "certificate"))
                .succeeded();
        for (Client client : Client.values()) {
            CreateServiceRequest.Builder request = CreateServiceRequest.newBuilder().setSpec(spec(scenario, client));
            options.accept(request);
            cluster.control().control().createService(request.build());
        }
        for (Client client : Client.values()) {
            cluster.control().followService(client.service(), TIMEOUT,
                    progress -> SlotCounts.convergedCount(progress) == SlotCounts.slotCount(progress));
        }
    }

    private ServiceSpec spec(Scenario scenario, Client client) {
        ServiceSpec.Builder spec = Specs.service(client.service(), imagePrefix + scenario.oldImage, 2).toBuilder();
        spec.setRollback(spec.getUpdate()).getTaskBuilder().clearRestart();
        if (scenario.newImage.equals("redis:bad")) {
            // On a busy host, a crash can take longer to report than the short monitor period of the other scenarios.
            spec.getUpdateBuilder().getMonitorBuilder().setSeconds(10);
        }
        switch (scenario) {
            case CANARY, REPEATED_CALL -> spec.getUpdateBuilder().getCanaryBuilder().setCount(1);
            case ROLLBACK -> spec.getUpdateBuilder().setFailureAction(FailureAction.ROLLBACK);
            case CONTINUE -> spec.getUpdateBuilder().setFailureAction(FailureAction.CONTINUE);
            case FAILED_JOB ->
                    spec.setReplicatedJob(ReplicatedJobMode.getDefaultInstance()).clearUpdate().clearRollback()
                            .getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
            case FAILING_REQUESTS -> {
                spec.getReplicatedBuilder().setReplicas(1);
                spec.getUpdateBuilder().getMonitorBuilder().setSeconds(15);
                spec.getTaskBuilder().getContainerBuilder().addEnv("FAIL_EVERY=1");
                spec.getEndpointBuilder().addDomainsBuilder().setName(client.service() + ".test").setTarget(80)
                        .setTls(Domain.Tls.OFF);
            }
            // The delay holds the update until the leader has been killed.
            case KILLED_LEADER -> spec.getUpdateBuilder().getDelayBuilder().setSeconds(300);
            case SUCCESS, PAUSE, SCALING, REBUILT_TAG -> {
            }
        }
        return spec.build();
    }

    private void assertOutcome(Scenario scenario) throws Exception {
        ManagerNode leader = cluster.awaitLeader();
        List<ManagerNode> managers = Stream.concat(Stream.of(leader), cluster.managers().stream()).distinct().toList();
        List<String> addresses = managers.stream().map(ManagerNode::address).toList();
        MureCli mure = cluster.cli()
                .with("MURE_HOST", managers.stream().map(ManagerNode::host).collect(Collectors.joining(",")));
        boolean scales = scenario == Scenario.SCALING;
        String image = imagePrefix + scenario.newImage;
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
                MureClient library = MureClient.connect(project.directory().resolve("deploy.pem"), addresses)) {
            RunningCli cli = scales
                    ? mure.start("service", "scale", "cli=" + SCALED_REPLICAS)
                    : mure.start("service", "update", "--image", image, "cli");
            Future<RolloutEnd> java = executor.submit(() -> library.awaitRollout(
                    scales ? library.scale("java", SCALED_REPLICAS) : library.updateImage("java", image), TIMEOUT,
                    _ -> {}));
            Process python = startPython(addresses, scales, image);
            if (scenario == Scenario.KILLED_LEADER) {
                awaitEach("the update has started", service -> cluster.control().service(service).hasRollout());
                leader.process().kill();
                Stream.of(Client.values())
                        .forEach(client -> mure.run("rollout", "set", "--delay", "0s", client.service()).succeeded());
            }

            boolean succeeds = scenario.result == Result.SUCCEEDED;
            assertThat(java.get().toString()).containsPattern(scenario.reason);
            assertThat(java.get().result()).isEqualTo(scenario.result);
            assertThat(java.get().completed()).isEqualTo(succeeds);
            CliResult command = cli.await(TIMEOUT);
            assertThat(command.exitCode()).as(command.toString()).isEqualTo(scenario.exitCode);
            assertThat(command.out() + command.err()).containsPattern(succeeds ? "converged" : scenario.reason);
            assertThat(project.awaitExit(python)).as(project.output()).isEqualTo(succeeds ? 0 : 1);
            assertThat(project.output().lines().toList().getLast()).containsPattern(scenario.reason);
        }
    }

    /** The program runs verbatim, except that it patches another field to scale. */
    private Process startPython(List<String> managers, boolean scales, String image) throws IOException {
        String program = ExternalProject.codeBlock(PAGE, "update.py");
        if (scales) {
            program = program.replace("task.container.image", "replicated.replicas").replace(
                    "\"task\": {\"container\": {\"image\": sys.argv[2]}}",
                    "\"replicated\": {\"replicas\": " + SCALED_REPLICAS + "}");
        }
        Files.writeString(project.directory().resolve("update.py"), program);
        project.export("MANAGERS", String.join(",", managers));
        return project.startShell(
                ExternalProject.codeBlock(PAGE, "run Python").replace("web redis:3.0.7", "python " + image));
    }

    private PacedLoad load(Client client) {
        return new PacedLoad(client.service() + ".test", cluster.httpPort(), 5);
    }

    private void awaitEach(String condition, Predicate<String> holdsForService) {
        await(condition).atMost(TIMEOUT)
                .until(() -> Stream.of(Client.values()).map(Client::service).allMatch(holdsForService));
    }

    private void assertRunning(int revision, int tasks) {
        for (Client client : Client.values()) {
            assertThat(new ObservedService(cluster, client.service()).runningTasks(revision)).as(client.service())
                    .hasSize(tasks);
        }
    }
}
