package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RuntimeTestBase;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineQueries;
import dev.mure.node.Platform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that one unusual or unreadable object of a real engine affects nothing else. */
@Tag("ci")
@Tag("runtimes")
@Timeout(120)
class OddObjectsTest extends RuntimeTestBase {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final String RANGE_IMAGE = "mure-test/range:1";
    /** The fields that the agent reads, in any response. */
    private static final Set<String> NEEDED = Set.of("""
            Id Name Names Image ImageID State Status Running Pid ExitCode OOMKilled Error StartedAt FinishedAt Health \
            FailingStreak Log Start End Output Config Hostname Entrypoint Cmd Shell StopSignal Healthcheck Test Interval \
            Timeout StartPeriod StartInterval Retries HostConfig LogConfig Type Dns ExecIDs NetworkSettings HostIp \
            HostPort EndpointID NetworkID IPAddress GlobalIPv6Address Gateway Aliases Mounts Source Destination RW \
            RepoTags RepoDigests RootFS Layers Os Created IPAM Subnet Driver Mountpoint Version ApiVersion Platform \
            Components""".split(" "));
    /** The fields whose members have arbitrary names. */
    private static final Set<String> MAPS =
            Set.of("Labels", "Options", "Volumes", "ExposedPorts", "PortBindings", "Ports", "Networks");

    private static PrivateEngine engine;
    private static AlteringProxy proxy;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
        proxy = new AlteringProxy(engine.address());
        engine.loadConfiguredImage(RANGE_IMAGE, Platform.architecture(),
                "'ExposedPorts': {'8000-8010/tcp': {}}, 'Volumes': {'/data': {}}");
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            proxy.close();
            engine.stop();
        }
    }

    @BeforeEach
    void forwardUnchanged() {
        proxy.alter((_, _) -> 200);
    }

    @Override
    protected ContainerRuntime open(NodeScope node) {
        return new DockerRuntime(proxy.address());
    }

    @Override
    protected String image() {
        return RANGE_IMAGE;
    }

    @Test
    void anImageThatExposesARangeOfPortsRuns() throws Exception {
        ContainerRef container = start("/bin/sleep 100");

        assertThat(runtime.listContainers(scope)).singleElement().extracting(ExistingContainer::state)
                .isInstanceOf(ContainerState.Running.class);
        runtime.remove(container);
        assertThat(runtime.listContainers(scope)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"[[{}], null]", "'8000-8010'", "-1e400", "{'a': {'b': []}}", "null", "true"})
    void fieldsThatAreNotNeededMayHaveAnyForm(String value) throws Exception {
        String task = start("/bin/sleep 100").id();
        String plain = engine
                .docker("create", "--volumes-from", task + ":z", PrivateEngine.IMAGE_WITH_HEALTH_CHECK, "sh").strip();
        try (EngineConnection connection = new EngineConnection(proxy.address())) {
            EngineQueries query = connection.query(QUERY_TIMEOUT);
            String volume = query.volumes().getFirst().name();
            Callable<List<?>> readAll = () -> List.of(query.container(task), query.container(plain),
                    Set.copyOf(query.allContainers(Map.of())), query.image(RANGE_IMAGE),
                    query.images(RANGE_IMAGE), Set.copyOf(query.networks(Map.of())), query.volume(volume),
                    Set.copyOf(query.volumes()), query.version());
            List<?> expected = readAll.call();

            proxy.alter((_, response) -> {
                distort(response, JsonParser.parseString(value));
                return 200;
            });

            assertThat(readAll.call()).isEqualTo(expected);
        }
    }

    private static void distort(JsonElement json, JsonElement value) {
        if (json instanceof JsonArray array) {
            array.forEach(element -> distort(element, value));
        } else if (json instanceof JsonObject object) {
            for (Map.Entry<String, JsonElement> field : object.entrySet()) {
                boolean isMap =
                        MAPS.contains(field.getKey()) || (field.getKey().equals("Config") && object.has("Type"));
                if (isMap && field.getValue() instanceof JsonObject map) {
                    map.asMap().values().forEach(member -> distort(member, value));
                } else if (isMap || NEEDED.contains(field.getKey())) {
                    distort(field.getValue(), value);
                } else {
                    field.setValue(value);
                }
            }
            object.add("AddedByALaterEngine", value);
        }
    }

    @ParameterizedTest
    @CsvSource({"200, Running", "500, Unknown"})
    void aContainerThatCannotBeInspectedFailsOnlyItsOwnTaskAndIsRemoved(int status, String state) throws Exception {
        ContainerRef sound = start("/bin/sleep 100");
        ContainerRef broken = start("/bin/sleep 100");
        proxy.alter((path, response) -> {
            if (!path.contains(broken.id())) {
                return 200;
            }
            response.getAsJsonObject().getAsJsonObject("State").add("Pid", new JsonArray());
            return status;
        });

        List<ExistingContainer> listed = runtime.listContainers(scope);
        assertThat(entryOf(listed, sound).state()).isInstanceOf(ContainerState.Running.class);
        assertThat(entryOf(listed, sound).health()).isInstanceOf(ContainerHealth.None.class);
        assertThat(entryOf(listed, broken).state().toString()).startsWith(state);
        if (status == 200) {
            assertThat(entryOf(listed, broken).health()).asString().contains("Unhealthy",
                    "State.Pid has an unexpected form");
            assertThat(runtime.stopSignal(broken)).isPresent();
        } else {
            assertThatExceptionOfType(ContainerRuntimeException.class).as("it may be described later")
                    .isThrownBy(() -> stateOf(broken))
                    .returns(ContainerRuntimeException.Kind.INFRASTRUCTURE, ContainerRuntimeException::kind);
        }

        runtime.kill(broken);
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> stateOf(broken) instanceof ContainerState.Lost);
        runtime.remove(broken);
        assertThat(runtime.listContainers(scope)).extracting(ExistingContainer::container).containsExactly(sound);
    }

    private static ExistingContainer entryOf(List<ExistingContainer> listed, ContainerRef container) {
        return listed.stream().filter(found -> found.container().equals(container)).findFirst().orElseThrow();
    }

    @Test
    void anOddObjectStaysInItsListingAndIsNoOutage() throws Exception {
        String task = start("/bin/sleep 100").id();
        try (EngineConnection connection = new EngineConnection(proxy.address())) {
            EngineQueries query = connection.query(QUERY_TIMEOUT);
            Callable<List<Integer>> countAll = () -> List.of(query.allContainers(Map.of()).size(),
                    query.networks(Map.of()).size(), query.volumes().size(), query.images(RANGE_IMAGE).size());
            List<Integer> expected = countAll.call();
            String volume = query.volumes().getFirst().name();
            proxy.alter((path, response) -> {
                JsonElement found = path.equals("/volumes") ? response.getAsJsonObject().get("Volumes") : response;
                JsonObject first = (found instanceof JsonArray all ? all.get(0) : found).getAsJsonObject();
                Stream.of("Labels", "Config", "RepoTags", "IPAM", "Mounts").forEach(name -> first.addProperty(name, 1));
                return 200;
            });

            assertThat(countAll.call()).isEqualTo(expected).doesNotContain(0);
            assertThat(List.<ThrowingCallable>of(() -> query.container(task), () -> query.image(RANGE_IMAGE),
                    () -> query.volume(volume)))
                    .allSatisfy(inspection -> assertThatExceptionOfType(EngineConnection.EngineApiException.class)
                            .isThrownBy(inspection).matches(EngineConnection.EngineApiException::isUnreadable));
            assertThat(connection.unreachableCount()).isZero();
        }
    }
}
