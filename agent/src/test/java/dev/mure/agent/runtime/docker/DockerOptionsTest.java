package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.TaskSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the engine and kernel options of a container, as seen from inside it. */
@Tag("long")
@Tag("runtimes")
class DockerOptionsTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");

    private static PrivateEngine engine;
    private static DockerRuntime runtime;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
        runtime = new DockerRuntime(engine.address());
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            runtime.close();
            engine.stop();
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            container { hosts: '10.9.8.7 db.shop db' }               | while read l; do case $l in 10.9*) echo $l;; esac; done </etc/hosts | 10.9.8.7 db.shop,10.9.8.7 db
            container { dns { search: 'shop.test' } }                | while read k v; do test $k = search && echo $v; done </etc/resolv.conf | shop.test
            container { dns { nameservers: '10.1.1.1' } }            | while read k v; do test $k = nameserver && echo $v; done </etc/resolv.conf | 10.1.1.1
            container { dns { options: 'timeout:3' } }               | while read k v; do test $k = options && echo $v; done </etc/resolv.conf | timeout:3
            container { sysctls { key: 'net.core.somaxconn' value: '7' } } | read n </proc/sys/net/core/somaxconn; echo $n | 7
            container { capability_drop: 'ALL' }                     | while read k v; do test $k = CapEff: && echo $v; done </proc/self/status | 0000000000000000
            container { capability_drop: 'ALL' capability_add: 'CAP_NET_ADMIN' } | while read k v; do test $k = CapEff: && echo $v; done </proc/self/status | 0000000000001000
            container { security_options: 'no-new-privileges' }      | while read k v; do test $k = NoNewPrivs: && echo $v; done </proc/self/status | 1
            container { security_options: 'seccomp=unconfined' }     | while read k v; do test $k = Seccomp: && echo $v; done </proc/self/status | 0
            container { security_options: 'seccomp={"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["kill"],"action":"SCMP_ACT_ERRNO"}]}' } | if kill -0 $$; then echo allowed; else echo denied; fi | denied
            container { devices { source: '/dev/zero' target: '/dev/mine' permissions: 'r' } } | test -c /dev/mine && echo present | present
            container { pid_mode: 'host' }                           | test $$ != 1 && echo shared | shared
            container { ipc_mode: 'none' }                           | test ! -d /dev/shm/. -o ! -k /dev/shm && echo absent | absent
            """)
    void optionIsVisibleInsideTheContainer(String spec, String script, String lines) throws Exception {
        ContainerRef container = runtime.prepare(SCOPE, request(script, spec)).container();
        runtime.start(container);
        var _ = runtime.await(container);
        assertThat(runtime.logs(container, 10)).contains(lines.split(","));
        runtime.remove(container);
    }

    /** Checks only the engine's configuration, because the kernels of test hosts do not enforce all of these limits. */
    @Test
    void passesResourceLimitsToTheEngine() throws Exception {
        String hostConfig = inspect("""
                resources { limits { memory_bytes: 67108864 pids: 50 } reservations { memory_bytes: 134217728 }
                  swap_bytes: 1048576 }""",
                "{{.HostConfig.PidsLimit}} {{.HostConfig.MemorySwap}} {{.HostConfig.MemoryReservation}}");
        assertThat(hostConfig).isEqualTo("50 68157440 67108864");
        assertThat(inspect("resources { limits { memory_bytes: 67108864 } swap_bytes: -1 }",
                "{{.HostConfig.MemorySwap}}")).isEqualTo("-1");
    }

    /**
     * Logs are size-limited unless the task sets its own rotation options. This includes the first container of an
     * engine.
     */
    @Test
    void usesTheLogDriverOfTheTaskAndLimitsLogSize() throws Exception {
        assertThat(logConfig("log_driver { options { key: 'labels' value: 'a' } }"))
                .isEqualTo("json-file map[labels:a max-file:2 max-size:16777216]");
        assertThat(logConfig("log_driver { name: 'json-file' options { key: 'max-size' value: '1m' } }"))
                .isEqualTo("json-file map[max-file:2 max-size:1m]");
        assertThat(logConfig("log_driver { name: 'none' }")).isEqualTo("none map[]");
        assertThat(logConfig("")).isEqualTo("json-file map[max-file:2 max-size:16777216]");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            privileged: true                            | {{.Privileged}}                        | true
            ipc_mode: 'host'                            | {{.IpcMode}}                           | host
            runtime: 'io.containerd.runc.v2'            | {{.Runtime}}                           | io.containerd.runc.v2
            security_options: 'label=disable'           | {{.SecurityOpt}}                       | [label=disable]
            security_options: 'systempaths=unconfined'  | {{.MaskedPaths}} {{.ReadonlyPaths}}    | [] []
            device_requests { driver: 'nvidia' count: -1 capabilities: 'gpu' } | {{range .DeviceRequests}}{{.Driver}} {{.Count}} {{.Capabilities}}{{end}} | nvidia -1 [[gpu]]
            devices { source: 'a.com/npu=0' }           | {{range .DeviceRequests}}{{.Driver}} {{.DeviceIDs}}{{end}} | cdi [a.com/npu=0]
            mounts { type: BIND source: 'SOURCE' target: '/t' read_only: true bind_options { selinux: 'z' propagation: RPRIVATE } } | {{.Binds}} {{len .Mounts}} | [SOURCE:/t:ro,z,rprivate] 0
            """)
    void passesHostSettingsToTheEngine(String container, String template, String expected, @TempDir Path source)
            throws Exception {
        String spec = "container { " + container.replace("SOURCE", source.toString()) + " }";

        assertThat(inspect(spec, "{{with .HostConfig}}" + template + "{{end}}"))
                .isEqualTo(expected.replace("SOURCE", source.toString()));
    }

    @Test
    void rejectsAMissingSourceOfARelabelledMount(@TempDir Path directory) {
        Path source = directory.resolve("missing");
        String spec = "container { mounts { type: BIND source: '%s' target: '/t' bind_options { selinux: 'Z' } } }"
                .formatted(source);

        assertThatThrownBy(() -> runtime.prepare(SCOPE, request("exit 0", spec)))
                .hasMessageContaining("bind source path does not exist");
        assertThat(source).doesNotExist();
    }

    @Test
    void listsTheRuntimesOfTheEngine() throws Exception {
        assertThat(runtime.describe().devices().getRuntimesList()).contains("runc");
    }

    private static String logConfig(String spec) throws Exception {
        return inspect(spec, "{{.HostConfig.LogConfig.Type}} {{.HostConfig.LogConfig.Config}}");
    }

    private static String inspect(String spec, String template) throws Exception {
        ContainerRef container = runtime.prepare(SCOPE, request("exit 0", spec)).container();
        try {
            return engine.docker("inspect", "--format", template, container.id()).strip();
        } finally {
            runtime.remove(container);
        }
    }

    private static ContainerRequest request(String script, String spec) throws Exception {
        TaskSpec.Builder task = TextFormat.parse(spec, TaskSpec.class).toBuilder();
        task.getContainerBuilder().setImage(PrivateEngine.IMAGE).addAllCommand(List.of("/bin/sh", "-c", script));
        return new ContainerRequest("task" + UUID.randomUUID(), "service-1", "web", 1, 1, task.build(),
                Optional.empty());
    }
}
