package dev.mure.it.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import dev.mure.it.Specs;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.Label;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests lists above the size of a message, and clients that never read them, on a follower with the heap of a 1 GB
 * machine.
 */
@Tag("long")
@Tag("docker-api")
@Isolated("each flood takes both cores of a small host")
class LargeListsIT {

    private static final int CONFIGS = 40;
    private static final int TASKS = 4_000;
    private static final int FAT_SERVICES = 20;
    private static final int NAME_BYTES = 180;
    /** The limits, less the connections that the test itself needs. */
    private static final int HTTP_CONNECTIONS = 1_990;
    private static final int GRPC_CONNECTIONS = 60;
    private static final int CALLS_PER_CONNECTION = 1_000;
    private static final int WATCHES = 1_000;

    /** The largest list that fits into one response. */
    private static final ListFilesRequest SIXTEEN_CONFIGS = ListFilesRequest.newBuilder()
            .setKind(FileKind.FILE_KIND_CONFIG).setWithData(true)
            .addAllFiles(IntStream.range(0, 16).mapToObj(i -> "c" + i).toList()).build();

    private static ClusterHarness cluster;
    private static ManagerNode manager;

    private StalledClients stalled;

    @BeforeAll
    static void fillTheState() {
        assumeTrue(DockerEngine.isRequired() || DockerEngine.hasClient(), "docker is not installed");
        Distribution build = Distribution.ofThisBuild();
        Map<String, String> environment = new HashMap<>(build.environment());
        // Without the other tests' options: these disable the compiler that makes encryption fast.
        environment.put("MURE_JAVA_OPTS", "-XX:MaxRAM=1g");
        cluster = ClusterHarness.start(ClusterShape.of(2, 0).withElectionTimeout(Duration.ofSeconds(10)),
                new AgentRuntime.Processes(), new Network.Loopback(), new Distribution(build.launcher(), environment));
        manager = cluster.follower();
        for (int i = 0; i < CONFIGS; i++) {
            cluster.control().control().createFile(CreateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG)
                    .setName("c" + i).setData(ByteString.copyFrom(new byte[1000 << 10])).build());
        }
        cluster.control().create(service("big", "big_web", TASKS, 1, 4 << 10));
        cluster.control().create(service("other", "other_web", 20, 0, 0));
        for (int i = 0; i < FAT_SERVICES; i++) {
            cluster.control().create(service("fat", "fat_" + i, 0, 900, 1 << 10));
        }
        Awaitility.await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.control().tasks().size() == TASKS + 20);
    }

    private static ServiceSpec service(String stack, String name, int replicas, int variables, int variableBytes) {
        ServiceSpec.Builder spec = Specs.service(name, "steered:1", replicas).toBuilder()
                .addLabels(Label.newBuilder().setKey("com.docker.stack.namespace").setValue(stack));
        for (int i = 0; i < variables; i++) {
            // A plan shows only the names, so they must be long for it to be large.
            String variable = "V" + i + "X".repeat(NAME_BYTES) + '=' + "x".repeat(variableBytes - NAME_BYTES);
            spec.getTaskBuilder().getContainerBuilder().addEnv(variable);
        }
        return spec.build();
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void createClients() {
        stalled = new StalledClients(manager);
    }

    @AfterEach
    void theManagersHaveSurvived() throws IOException {
        stalled.close();
        assertThat(cluster.managers()).allSatisfy(node -> {
            assertThat(node.process().log().lines().filter(line -> line.contains("OutOf"))).isEmpty();
            assertThat(node.process().isAlive()).isTrue();
        });
    }

    private static MureCli shell() {
        return cluster.cli(manager.host()).with("DOCKER_HOST", "unix://" + manager.socket());
    }

    private static long lines(String command) {
        return shell().type(command).succeeded().lines().count();
    }

    @Test
    void dockersListsHaveNoCeiling() {
        assertThat(lines("docker config ls -q")).isEqualTo(CONFIGS);
        assertThat(lines("docker config ls -q --filter name=c3")).isEqualTo(11);
        assertThat(lines("docker stack ps -q other")).isEqualTo(20);
        assertThat(lines("docker stack ps -q big")).isEqualTo(TASKS);
        assertThat(lines("docker stack services -q fat")).isEqualTo(FAT_SERVICES);
        assertThat(lines("docker stack ls --format '{{.Name}}'")).isEqualTo(3);
        shell().type("docker service create -d --replicas 0 --name user --config c3 steered:1"
                + " && docker service rm user").succeeded();
    }

    @Test
    void theOwnClientsListsHaveNoCeiling() {
        assertThat(lines("mure service ls -q")).isEqualTo(FAT_SERVICES + 2);
        assertThat(lines("mure stack services -q fat")).isEqualTo(FAT_SERVICES);
        assertThat(lines("mure stack ps -q other")).isEqualTo(20);
        assertThat(cluster.control().services()).hasSize(FAT_SERVICES + 2);
    }

    @Test
    void twentyClientsThatReadAllSucceed() {
        assertThat(shell().type("for i in $(seq 20); do docker config ls -q --filter name=c1 --filter name=c2 | wc -l &"
                + " done; wait").succeeded().lines()).hasSize(20).containsOnly("22");
    }

    @Test
    void survivesClientsOfDockersApiThatNeverRead() throws IOException {
        stalled.get(HTTP_CONNECTIONS / 2, "/v1.43/configs");
        stalled.get(HTTP_CONNECTIONS / 4, "/v1.43/tasks");
        stalled.get(HTTP_CONNECTIONS / 8, "/v1.43/services");
        stalled.get(HTTP_CONNECTIONS / 8, "/v1.43/configs/c1");
        assertThatOthersAreServed();
    }

    @Test
    void survivesConnectClientsThatNeverRead() throws IOException {
        byte[] watch = "{\"service\":\"big_web\"}".getBytes(StandardCharsets.UTF_8);
        stalled.post(HTTP_CONNECTIONS / 4, "ListFiles", "application/proto", SIXTEEN_CONFIGS.toByteArray());
        stalled.post(HTTP_CONNECTIONS / 4, "ListFiles", "application/json",
                JsonFormat.printer().print(SIXTEEN_CONFIGS).getBytes(StandardCharsets.UTF_8));
        stalled.post(HTTP_CONNECTIONS / 2, "WatchService", "application/connect+json",
                ByteBuffer.allocate(5 + watch.length).put((byte) 0).putInt(watch.length).put(watch).array());
        assertThatOthersAreServed();
    }

    @Test
    void survivesGrpcClientsThatNeverRead() throws IOException {
        stalled.call(cluster.certificate(), 1, WATCHES, ControlGrpc.getWatchServiceMethod(),
                WatchServiceRequest.newBuilder().setService("big_web").build());
        stalled.call(cluster.certificate(), 1, WATCHES, ControlGrpc.getWatchClusterMethod(),
                WatchClusterRequest.getDefaultInstance());
        stalled.call(cluster.certificate(), GRPC_CONNECTIONS / 2 - 1, CALLS_PER_CONNECTION,
                ControlGrpc.getListFilesMethod(), SIXTEEN_CONFIGS);
        stalled.call(cluster.certificate(), GRPC_CONNECTIONS / 2 - 1, CALLS_PER_CONNECTION,
                ControlGrpc.getListTasksMethod(), ListTasksRequest.getDefaultInstance());
        assertThatOthersAreServed();
    }

    @Test
    void survivesForwardedCallsThatAreNeverRead() throws IOException {
        PlanUpdateRequest plan = PlanUpdateRequest.newBuilder().setUpdate(UpdateServiceRequest.newBuilder()
                .setService("fat_0").setSpecVersion(cluster.control().service("fat_0").getSpecVersion())
                .setSpec(service("fat", "fat_0", 0, 0, 0))).build();
        assertThat(cluster.control().control().planUpdate(plan).getSerializedSize()).isGreaterThan(256 << 10);
        stalled.call(cluster.certificate(), GRPC_CONNECTIONS, CALLS_PER_CONNECTION, ControlGrpc.getPlanUpdateMethod(),
                plan);
        assertThatOthersAreServed();
    }

    /** Small requests succeed on every API, and so does a large list, once the stalled clients have lost their turn. */
    private void assertThatOthersAreServed() throws IOException {
        ControlGrpc.ControlBlockingStub grpc = ControlGrpc.newBlockingStub(stalled.connect(cluster.certificate()))
                .withWaitForReady().withDeadlineAfter(2, TimeUnit.MINUTES);
        GetServiceRequest small = GetServiceRequest.newBuilder().setService("other_web").build();
        assertThat(grpc.getService(small).getService().getDesiredTasks()).isEqualTo(20);
        assertThat(lines("docker stack ps -q other")).isEqualTo(20);
        shell().type("mure service scale -d other_web=20").succeeded();
        assertThat(lines("docker config ls -q")).isEqualTo(CONFIGS);
        assertThat(grpc.getService(small).getService().getDesiredTasks()).isEqualTo(20);
    }
}
