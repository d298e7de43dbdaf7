package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DirectoryVolumeHost;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.traffic.TestNodes;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.features.ProtoTime;
import dev.mure.node.CommandResult;
import dev.mure.v1.AdoptOrder;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.BackupOrder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.PullOrder;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Base class for tests of volume orders, with the real tools and the real tunnel between nodes in this process. */
@Timeout(120)
abstract class VolumeTestBase {

    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final String OPERATION = "operation";
    static final String VOLUME = "db";

    /** Prints the content and all metadata of a tree. */
    private static final String DESCRIBE = """
            find . ! -type d -printf '%p %y %m %U:%G %n %s %T@ %l\\0' | sort -z | cat -v
            find . -type d -printf '%p %m %U:%G\\0' | sort -z | cat -v
            find . -type f -print0 | sort -z | xargs -0r md5sum | cat -v
            find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex | cat -v
            """;

    @TempDir
    Path directory;
    private final TestNodes tunnels = new TestNodes();
    private final List<AgentNode> nodes = new ArrayList<>();
    private final AtomicInteger orderIds = new AtomicInteger();

    // The settings of the nodes that are created next.
    Duration peerTimeout = TIMEOUT;
    Duration sessionTimeout = TIMEOUT;
    Duration beforeTimeout = TIMEOUT;
    Duration repositoryTimeout = TIMEOUT;
    Duration verifyTimeout = Duration.ofHours(1);
    String searchPath = VolumeSettings.defaults().searchPath();

    @BeforeEach
    void requireRootAndRsync() {
        require(System.getProperty("user.name").equals("root") ? "" : "not root");
        require(InstalledTool.rsync(searchPath).problem());
    }

    /** Skips a test whose prerequisite is missing, except in CI. */
    static void require(String problem) {
        if (System.getProperty("mure.docker", "auto").equals("required")) {
            assertThat(problem).isEmpty();
        }
        assumeTrue(problem.isEmpty(), problem);
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(node -> node.volumes.close());
        tunnels.close();
    }

    AgentNode node(String id) throws Exception {
        DirectoryVolumeHost host = new DirectoryVolumeHost(directory.resolve(id).resolve("engine"));
        FakeRuntime runtime = new FakeRuntime();
        runtime.setVolumeHost(host);
        return node(id, runtime);
    }

    AgentNode node(String id, ContainerRuntime runtime) throws Exception {
        AgentNode node = new AgentNode(id, runtime, tunnels.node(id));
        nodes.add(node);
        return node;
    }

    final class AgentNode {

        final String id;
        final ContainerRuntime runtime;
        final TestNode tunnel;
        final Map<String, VolumeResult> results = new ConcurrentHashMap<>();
        volatile ToLongFunction<Path> freeSpace = _ -> 1L << 40;
        AgentVolumes volumes;

        AgentNode(String id, ContainerRuntime runtime, TestNode tunnel) throws IOException {
            this.id = id;
            this.runtime = runtime;
            this.tunnel = tunnel;
            volumes = start();
        }

        private AgentVolumes start() throws IOException {
            AgentVolumes started = new AgentVolumes(new NodeScope("cluster", id), runtime, directory.resolve(id),
                    tunnel.proxy::connectToVolume, result -> results.put(result.getOrderId(), result),
                    new VolumeSettings(Duration.ofMillis(500), peerTimeout, sessionTimeout, beforeTimeout,
                            repositoryTimeout, verifyTimeout, path -> freeSpace.applyAsLong(path), searchPath));
            tunnel.proxy.acceptVolumeStreams(started);
            started.start();
            return started;
        }

        void restart() throws IOException {
            volumes.close();
            results.clear();
            volumes = start();
        }

        DirectoryVolumeHost host() {
            return (DirectoryVolumeHost) runtime.volumeHost().orElseThrow();
        }

        /** Creates the volume, and fills it with a script. */
        Path fill(String script) throws Exception {
            Path data = runtime.volumeHost().orElseThrow().create(VOLUME, Map.of()).data().orElseThrow();
            sh(data, script);
            return data;
        }

        Path mirror() {
            return host().data(new VolumeDirectories(host(), id, directory).mirrorName(order().build()));
        }

        VolumeSource source() {
            return VolumeSource.newBuilder().setNodeId(id).setNodeName(id)
                    .setTrafficAddress(tunnel.proxy.tunnelAddress()).build();
        }

        void apply(VolumeOrder... orders) {
            volumes.apply(VolumeOrders.newBuilder().addAllOrders(List.of(orders)).build());
        }

        /** Makes these the node's orders, and returns the result of the first. */
        VolumeResult execute(VolumeOrder... orders) {
            apply(orders);
            return result(orders[0]);
        }

        VolumeResult succeed(VolumeOrder... orders) {
            VolumeResult result = execute(orders);
            assertThat(result.getError()).isEmpty();
            return result;
        }

        VolumeResult result(VolumeOrder order) {
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> results.containsKey(order.getId()));
            return Objects.requireNonNull(results.get(order.getId()));
        }

        AgentResponse query(AgentQuery.Builder query) throws Exception {
            return volumes.respond(query.build(), repositoryTimeout);
        }
    }

    VolumeOrder.Builder order() {
        return VolumeOrder.newBuilder().setId("order-" + orderIds.incrementAndGet()).setOperationId(OPERATION)
                .setVolume(VOLUME);
    }

    VolumeOrder serve(AgentNode reader) {
        return order().setServe(ServeOrder.newBuilder().setReaderNodeId(reader.id)).build();
    }

    VolumeOrder serve(AgentNode reader, Duration maxPause, String... before) {
        return order().setServe(ServeOrder.newBuilder().setReaderNodeId(reader.id)
                .setMaxPause(ProtoTime.toProto(maxPause)).addAllBefore(List.of(before))).build();
    }

    /** Restarts the nodes with a program that first runs a script. */
    void wrap(String program, String script) throws Exception {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        Files.writeString(bin.resolve(program),
                "#!/bin/sh\nREAL=" + sh(bin, "command -v " + program) + script + "\nexec $REAL \"$@\"\n");
        sh(bin, "chmod +x " + program);
        searchPath = bin + ":" + searchPath;
        for (AgentNode node : nodes) {
            node.restart();
        }
    }

    VolumeOrder pull(AgentNode source, boolean last) {
        return order().setPull(PullOrder.newBuilder().setSource(source.source()).setLast(last)).build();
    }

    VolumeOrder adopt() {
        return order().setAdopt(AdoptOrder.newBuilder().setGeneration(2).setSetAsideAs("db-before")).build();
    }

    VolumeOrder backup(AgentNode source, BackupRepository... repositories) {
        return order().setBackup(BackupOrder.newBuilder().setSource(source.source())
                .addAllRepositories(List.of(repositories)).setKeep(BackupRetention.newBuilder().setLast(2))).build();
    }

    static String sh(Path directory, String script) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script).directory(directory.toFile());
        shell.environment().put("LC_ALL", "C");
        CommandResult result = CommandResult.run(shell, TIMEOUT);
        assertThat(result.exitCode()).as(result.errors()).isZero();
        return result.output();
    }

    static String describe(Path tree) throws Exception {
        return sh(tree, DESCRIBE).replace("^@", "\n");
    }

    /** Files with every kind of name and metadata that both rsync and restic preserve. */
    static final String VARIED_FILES = """
            chown 999:998 .; chmod 750 .
            mkdir -p 'dir/empty' '[d]*'; echo owned > dir/owned; chown -R 1234:4321 dir; chmod 4711 dir/owned
            echo acl > acl; setfacl -m u:77:r acl; setfacl -d -m g:78:rx dir
            echo xattr > xattr; setfattr -n user.colour -v blue xattr
            echo linked > linked; ln linked dir/linked; ln -s /missing absolute; ln -s ../missing relative
            mkfifo fifo
            for name in "$(printf 'new\\nline')" "$(printf 'bad\\377\\376')" --delete '*' '[d]*/a?' 'back\\slash*' \\
                '#hash' ';semi' ' $(space) '; do echo one > "./$name"; done
            """;
}
