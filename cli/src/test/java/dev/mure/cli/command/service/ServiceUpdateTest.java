package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.features.FeatureLevel;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.Mount;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RequestId;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the requests that {@code mure service update} sends, and the input that it rejects. */
class ServiceUpdateTest extends ServiceUpdateFixture {
    private ServiceSpec update(String... flags) throws IOException {
        return updateOf(CURRENT, flags);
    }

    private ServiceSpec updateOf(ServiceSpec current, String... flags) throws IOException {
        stubUpdate(current, Effect.NEW_REVISION);
        String[] arguments = new String[flags.length + 4];
        System.arraycopy(new String[]{"service", "update", "--detach"}, 0, arguments, 0, 3);
        System.arraycopy(flags, 0, arguments, 3, flags.length);
        arguments[arguments.length - 1] = "redis";
        assertThat(mure(arguments)).isEqualTo(new CliRun(ExitCode.OK, "redis\n", ""));
        return UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getSpec();
    }

    private static ContainerSpec container(ServiceSpec spec) {
        return spec.getTask().getContainer();
    }

    @Test
    void changesOnlyTheGivenFields() throws IOException {
        ServiceSpec.Builder expected = CURRENT.toBuilder();
        expected.getTaskBuilder().getContainerBuilder().setImage("redis:3.0.7");

        assertThat(update("--image", "redis:3.0.7")).isEqualTo(expected.build());
        UpdateServiceRequest request = UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast());
        assertThat(request.getService()).isEqualTo(SampleViews.REDIS_ID);
        assertThat(request.getSpecVersion()).isEqualTo(1217);
        assertThat(request.getRequest().getId()).isEqualTo("request-1");
        assertThat(request.getRequest().getFirstIndex()).isEqualTo(99);
    }

    @Test
    void withoutFlagsSendsTheUnchangedSpecToResume() throws IOException {
        assertThat(update()).isEqualTo(CURRENT);
    }

    @ParameterizedTest
    @CsvSource({"--image a:1, LOOK_UP", "--image a:1 --no-resolve-image, UNSPECIFIED", "--force, KEEP",
        "--env-add X=1, KEEP"})
    void derivesTheImageChoiceFromTheFlags(String flags, String choice) throws IOException {
        update(flags.split(" "));
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getImageChoice())
                .isEqualTo(ImageChoice.valueOf("IMAGE_CHOICE_" + choice));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--env-rm TYPO            | --env-rm TYPO removes nothing: there is only Z, A, M",
        "--label-rm b             | --label-rm b removes nothing: there is only a, c",
        "--container-label-rm y   | --container-label-rm y removes nothing: there is only x",
        "--constraint-rm node.id==a | --constraint-rm node.id==a removes nothing: there is none",
        "--publish-rm 81          | --publish-rm 81 removes nothing: there is only 8080:80/tcp"})
    void warnsOfARemovalThatMatchesNothing(String flags, String warning) {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPorts(port(80, 8080, PortConfig.Protocol.TCP));
        stubUpdate(current.build(), Effect.SPEC_CHANGED);

        assertThat(mure(("service update --detach " + flags + " redis").split(" +")))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\n", "mure: " + warning + "\n"));
        assertThat(mure(("service update --detach --replicas 7 " + flags + " redis").split(" +")).err())
                .isEqualTo("mure: " + warning + "\n");
        assertThat(manager.bodies("UpdateService")).hasSize(1);
    }

    @Test
    void mapsShmSizeToOneTmpfsMount() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
        ServiceSpec sized = update("--shm-size", "256M");
        Mount.Builder mount = Mount.newBuilder().setType(Mount.Type.TMPFS).setTarget("/dev/shm");
        mount.getTmpfsOptionsBuilder().setSizeBytes(256 << 20);
        assertThat(sized.getTask().getContainer().getMountsList()).containsExactly(mount.build());

        mount.getTmpfsOptionsBuilder().setSizeBytes(1 << 30);
        assertThat(updateOf(sized, "--shm-size", "1GiB").getTask().getContainer().getMountsList())
                .containsExactly(mount.build());
        assertThat(updateOf(sized, "--shm-size", "0").getTask().getContainer().getMountsList()).isEmpty();
    }

    @Test
    void forceIncrementsTheForceUpdateCounter() throws IOException {
        assertThat(update("--force").getTask().getForceUpdate()).isEqualTo(1);
        assertThat(update("--force=false", "--env-add", "A=3").getTask().getForceUpdate()).isZero();
    }

    @Test
    void mergesLists() throws IOException {
        ServiceSpec spec = update("--env-rm", "A", "--env-add", "Z=9", "--env-add", "N=4",
                "--label-add", "b=2",
                "--label-rm", "a", "--container-label-add", "x=2", "--container-label-add", "w=0");

        assertThat(container(spec).getEnvList()).containsExactly("Z=9", "M=3", "N=4");
        assertThat(spec.getLabelsList()).containsExactly(label("b", "2"), label("c", "3"));
        assertThat(container(spec).getLabelsList()).containsExactly(label("w", "0"), label("x", "2"));
        assertThat(container(update("--container-label-rm", "x")).getLabelsList()).isEmpty();
    }

    @Test
    void appliesRemovalsBeforeAdditions() throws IOException {
        assertThat(container(update("--env-rm", "A", "--env-add", "A=new")).getEnvList()).containsExactly("Z=1", "M=3",
                "A=new");
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '`', value = {"flush 'all of it', flush|all of it", "``, ``"})
    void replacesTheStopHooksWithOneOrNone(String command, String expected) throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(FeatureLevel.CURRENT)).build());
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPreStopBuilder().addCommand("old");

        assertThat(updateOf(current.build(), "--pre-stop", command).getTask().getPreStopList())
                .map(hook -> String.join("|", hook.getCommandList()))
                .isEqualTo(expected.isEmpty() ? List.of() : List.of(expected));
    }

    @Test
    void mapsTheFlagsSharedWithCreate() throws IOException {
        ServiceSpec spec = update("--replicas", "5", "--update-delay", "0s", "--update-parallelism", "2",
                "--restart-max-attempts", "4", "-w",
                "/x", "--entrypoint", "a b", "--stop-grace-period", "1s", "--rollback-parallelism", "0",
                "--update-order", "auto", "--restart-max-delay", "1m", "--max-unavailable", "25%");

        assertThat(spec.getReplicated().getReplicas()).isEqualTo(5);
        assertThat(spec.getUpdate().getDelay()).isEqualTo(SampleViews.seconds(0));
        assertThat(spec.getUpdate().getParallelism().getCount()).isEqualTo(2);
        assertThat(spec.getTask().getRestart().getMaxAttempts()).isEqualTo(4);
        assertThat(spec.getTask().getRestart().getDelay()).isEqualTo(SampleViews.seconds(5));
        assertThat(spec.getRollback()).isEqualTo(
                CURRENT.getRollback().toBuilder().setParallelism(Share.newBuilder().setCount(0)).build());
        assertThat(spec.getUpdate().getOrder()).isEqualTo(UpdateConfig.Order.AUTO);
        assertThat(spec.getTask().getRestart().getMaxDelay()).isEqualTo(SampleViews.seconds(60));
        assertThat(spec.getMaxUnavailable()).isEqualTo(Share.newBuilder().setPercent(25).build());
        assertThat(container(spec).getCommandList()).containsExactly("a", "b");
        assertThat(container(spec).getDir()).isEqualTo("/x");
        assertThat(container(spec).getStopGracePeriod()).isEqualTo(SampleViews.seconds(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-d /data", "-d", "--detach", "-w 4", "--image=x", "-x"})
    void acceptsAValueThatStartsWithADash(String value) throws IOException {
        List<String> args = List.of(value.split(" "));

        assertThat(container(update("--args=" + value)).getArgsList()).isEqualTo(args);
        assertThat(container(update("--args", value)).getArgsList()).isEqualTo(args);
        assertThat(container(update("--entrypoint", value)).getCommandList()).isEqualTo(args);
        assertThat(container(update("--health-cmd", value)).getHealth().getTestList())
                .containsExactly("CMD-SHELL", value);
        assertThat(container(update("-w", value)).getDir()).isEqualTo(value);
        assertThat(update("--label-add", value).getLabelsCount()).isEqualTo(CURRENT.getLabelsCount() + 1);
    }

    @Test
    void replacesArguments() throws IOException {
        assertThat(container(update("--args", "--port 1 'a b'")).getArgsList()).containsExactly("--port", "1", "a b");
        assertThat(container(update("--args", "")).getArgsList()).isEmpty();
    }

    @Test
    void rereadsAndRetriesOnAVersionConflict() throws IOException {
        manager.respond("GetService",
                GetServiceResponse.newBuilder().setService(SampleViews.redis()).setIndex(1).build())
                .respond("GetService",
                        GetServiceResponse.newBuilder().setService(SampleViews.redis().toBuilder().setSpecVersion(1218))
                                .setIndex(2).build())
                .reject("UpdateService", 409, "aborted", "changed")
                .respond("UpdateService", UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).build());

        assertThat(mure("service", "update", "-d", "--image", "x", "redis").exitCode()).isEqualTo(ExitCode.OK);

        List<byte[]> bodies = manager.bodies("UpdateService");
        assertThat(UpdateServiceRequest.parseFrom(bodies.getFirst()).getSpecVersion()).isEqualTo(1217);
        assertThat(UpdateServiceRequest.parseFrom(bodies.getLast()).getSpecVersion()).isEqualTo(1218);
        assertThat(UpdateServiceRequest.parseFrom(bodies.getLast()).getRequest().getId()).isEqualTo("request-2");
    }

    @Test
    void stopsRetryingVersionConflictsAfterATimeout() throws IOException {
        FakeTime time = new FakeTime();
        try (StubHttpManager conflicting = StubHttpManager.onTcp()) {
            conflicting.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                    .reject("UpdateService", 409, "aborted", "service redis was changed since it was read");

            assertThat(CliRun.of(Map.of("MURE_HOST", conflicting.address()), time, "service", "update", "-d", "redis"))
                    .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: service redis was changed since it was read\n"));
            assertThat(time.elapsed()).isBetween(Duration.ofSeconds(30), Duration.ofSeconds(31));
        }
    }

    @Test
    void reportsAnUnknownService() {
        manager.reject("GetService", 404, "not_found", "service nosuch not found");

        assertThat(mure("service", "update", "--image", "x", "nosuch"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: service nosuch not found\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--update-delay 10x redis", "--replicas -1 redis", "--args 'a redis", "--env-add =x redis",
        "--bogus redis", "--if-revision 0 redis", "--publish-rm x redis", "--publish-add 80: redis",
        "--constraint-add a redis",
        "--rollback --image x redis", "--health-cmd x --no-healthcheck redis", "--update-canary 0% redis",
        "redis other", "", "--name x redis"})
    void reportsAUsageErrorInOneLineAndSendsNothing(String arguments) {
        CliRun run = mure(("service update " + arguments).trim().split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).startsWith("mure: ").endsWith("; see 'mure service update --help'\n")
                .containsOnlyOnce("\n");
        assertThat(run.out()).isEmpty();
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void changesPlacementAndPorts() throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().getPlacementBuilder().addConstraints("node.role==worker").addConstraints("node.id==a");
        current.getTaskBuilder().addPorts(port(80, 8080, PortConfig.Protocol.TCP))
                .addPorts(port(53, 53, PortConfig.Protocol.UDP)).addPorts(port(443, 8443, PortConfig.Protocol.TCP));

        TaskSpec task = updateOf(current.build(), "--constraint-rm", "node.id==a", "--constraint-add",
                " node.labels.zone != b ",
                "--constraint-add", "node.role==worker", "--publish-rm", "53/udp", "--publish-rm", "80",
                "--publish-add",
                "mode=host,target=80,published=8081", "--publish-add", "mode=host,target=443,published=8443").getTask();

        assertThat(task.getPlacement().getConstraintsList()).containsExactly("node.labels.zone != b",
                "node.role==worker");
        assertThat(task.getPortsList()).containsExactly(port(80, 8081, PortConfig.Protocol.TCP),
                port(443, 8443, PortConfig.Protocol.TCP));
        assertThat(updateOf(current.build()).getTask()).isEqualTo(current.getTask());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "80                                   | 8080 53 443",
        "8080                                 | 80 53 443",
        "9090                                 | 80 53 443",
        "443                                  | 80 8080 53",
        "8443                                 | 80 8080 53",
        "53/udp                               | 80 8080 443",
        "5353/udp                             | 80 8080 443",
        "published=8443, target=443, mode=host | 80 8080 53"})
    void removesAPortByTargetOrPublishedNumber(String removed, String remaining) throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPorts(port(80, 8000, PortConfig.Protocol.TCP))
                .addPorts(port(8080, 9090, PortConfig.Protocol.TCP)).addPorts(port(53, 5353, PortConfig.Protocol.UDP))
                .addPorts(port(443, 8443, PortConfig.Protocol.TCP));

        assertThat(updateOf(current.build(), "--publish-rm", removed, "--force").getTask().getPortsList())
                .extracting(port -> String.valueOf(port.getTargetPort()))
                .containsExactlyInAnyOrder(remaining.split(" "));
    }

    @Test
    void warnsOfAnAmbiguousPortNumber() throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPorts(port(90, 8080, PortConfig.Protocol.TCP))
                .addPorts(port(8080, 8082, PortConfig.Protocol.TCP));
        stubUpdate(current.build(), Effect.SPEC_CHANGED);

        assertThat(mure("service", "update", "--detach", "--publish-rm", "8080", "redis").err()).isEqualTo(
                "mure: --publish-rm 8080 means the container's port and closes 8082:8080/tcp, not 8080:90/tcp:"
                        + " to close that one, use --publish-rm 8080:90/tcp\n");
        assertThat(mure("service", "update", "--detach", "--publish-rm", "8082", "redis").err()).isEmpty();
        assertThat(updateOf(current.build(), "--publish-rm", "8080:90/tcp").getTask().getPortsList())
                .containsExactly(port(8080, 8082, PortConfig.Protocol.TCP));
    }

    @Test
    void explainsHowToMoveAnAlreadyPublishedPort() throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPorts(port(80, 8081, PortConfig.Protocol.TCP));
        stubUpdate(current.build(), Effect.SPEC_CHANGED);
        String moved = "mode=host,published=8081,target=90";

        assertThat(mure("service", "update", "--publish-add", moved, "redis").err())
                .contains("8081 maps to port 80 already; to move it, add --publish-rm 8081:80/tcp");
        assertThat(updateOf(current.build(), "--publish-add", moved, "--publish-rm", "8081:80/tcp").getTask()
                .getPortsList()).containsExactly(port(90, 8081, PortConfig.Protocol.TCP));
    }

    /** The task spec's own port list is unchanged, so no task is replaced. */
    @Test
    void changesIngressPorts() throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().addPorts(port(80, 8000, PortConfig.Protocol.TCP));
        IngressPort kept = IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP).setTargetPort(80)
                .setPublishedPort(8080).build();
        IngressPort removed = kept.toBuilder().setTargetPort(81).setPublishedPort(8081).build();
        current.getEndpointBuilder().addPorts(kept).addPorts(removed);
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(4))
                .build());

        ServiceSpec spec = updateOf(current.build(), "--publish-rm", "8081", "--publish-add", "8080:80",
                "--publish-add", "lo:9090:90");

        assertThat(spec.getTask()).isEqualTo(current.getTask());
        assertThat(spec.getEndpoint().getPortsList()).containsExactly(kept,
                kept.toBuilder().setTargetPort(90).setPublishedPort(9090).setOnlyAt("lo").build());
        assertThat(updateOf(current.build(), "--publish-rm", "8080:80", "--publish-rm", "81").getEndpoint()
                .getPortsList()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"node.hostname == n1,node.hostname==n1", "node.hostname==n1, node.hostname  ==  n1 ",
        "node.role!= worker,node.role !=worker"})
    void ignoresWhitespaceInConstraints(String stored, String typed) throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder();
        current.getTaskBuilder().getPlacementBuilder().addConstraints(stored);

        assertThat(updateOf(current.build(), "--constraint-rm", typed).getTask().getPlacement().getConstraintsList())
                .isEmpty();
        assertThat(updateOf(current.build(), "--constraint-add", typed, "--force").getTask().getPlacement()
                .getConstraintsList()).containsExactly(stored);
    }

    private static PortConfig port(int target, int published, PortConfig.Protocol protocol) {
        return PortConfig.newBuilder().setTargetPort(target).setPublishedPort(published).setProtocol(protocol)
                .setMode(PortConfig.PublishMode.HOST).build();
    }

    @Test
    void clearsStagesAndHealthChecks() throws IOException {
        ServiceSpec.Builder current = CURRENT.toBuilder().setMaxUnavailable(Share.newBuilder().setCount(1));
        current.getUpdateBuilder().setCanary(Share.newBuilder().setCount(1)).setCanaryWait(SampleViews.seconds(9))
                .addPauseAfter(Share.newBuilder().setPercent(50));
        current.getTaskBuilder().getContainerBuilder()
                .setHealth(HealthConfig.newBuilder().addTest("CMD-SHELL").addTest("true").setRetries(3));

        assertThat(updateOf(current.build(), "--update-canary", "0", "--update-pause-after", "", "--max-unavailable",
                "none", "--health-cmd",
                "")).isEqualTo(CURRENT);
        assertThat(container(updateOf(current.build(), "--no-healthcheck")).getHealth())
                .isEqualTo(HealthConfig.newBuilder().addTest("NONE").build());
        assertThat(container(updateOf(current.build(), "--health-retries", "5")).getHealth().getTestList())
                .containsExactly("CMD-SHELL",
                        "true");
    }

    @Test
    void rejectsReplicasForAGlobalService() {
        manager.respond("GetService", GetServiceResponse.newBuilder()
                .setService(SampleViews.redis().toBuilder()
                        .setSpec(CURRENT.toBuilder().setGlobal(GlobalMode.getDefaultInstance())))
                .build());

        assertThat(mure("service", "update", "--replicas", "3", "redis").err()).isEqualTo(
                "mure: replicas can only be used with replicated or replicated-job mode; see 'mure service update --help'\n");
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void updatesOnlyIfTheRevisionMatches() throws IOException {
        update("--if-revision", "1", "--image", "x");
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getIfRevision())
                .isEqualTo(1);

        assertThat(mure("service", "update", "--if-revision", "7", "--image", "x", "redis")).isEqualTo(
                new CliRun(ExitCode.FAILURE, "", "mure: service redis is at revision 1, not 7: nothing was changed\n"));
        assertThat(manager.bodies("UpdateService")).hasSize(1);
    }

    @Test
    void rollsBackWithTheRollbackFlag() throws IOException {
        manager.respond("RollbackService",
                RollbackServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).setRevision(1).setIndex(5).build());

        assertThat(mure("service", "update", "-d", "--rollback", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\nrolling back to revision 1\n", ""));
        assertThat(RollbackServiceRequest.parseFrom(manager.bodies("RollbackService").getFirst()))
                .isEqualTo(RollbackServiceRequest.newBuilder().setService("redis")
                        .setRequest(RequestId.newBuilder().setId("request-1")).build());
        assertThat(mure("service", "update", "--rollback", "--image", "x", "redis").err()).isEqualTo(
                "mure: other flags may not be combined with --rollback; see 'mure service update --help'\n");
    }
}
