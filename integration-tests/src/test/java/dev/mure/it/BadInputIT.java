package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.client.transport.HttpConnection.Response;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureProcess;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that invalid input yields a one-line error that names the problem and its location, exits with a non-zero code,
 * and changes nothing.
 */
@Tag("long")
@Tag("clients")
@Order(SharedCluster.POOLED_ORDER)
class BadInputIT {

    private static final int FAILURE = 1;
    private static final int UNREACHABLE = 3;
    private static final int WRONG_USAGE = 125;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    /**
     * An invalid command and its expected result.
     *
     * @param fragments substrings that the error line must contain
     */
    record BadCommand(int exitCode, List<String> fragments, List<String> command) {

        @Override
        public String toString() {
            return String.join(" ", command);
        }
    }

    /**
     * The state that a client can change. Excludes the state index, because an agent that connects in the meantime
     * advances it too.
     */
    private record VisibleState(List<ServiceView> services, List<TaskView> tasks) {

        static VisibleState capture() {
            ClusterHarness cluster = SHARED.get();
            return new VisibleState(cluster.control().services(), cluster.control().tasks());
        }
    }

    @BeforeAll
    static void createService() {
        SHARED.get().control().create(Specs.service("taken", "redis:3.0.6", 1));
        new ObservedService(SHARED.get(), "taken").awaitRunning(1, 1);
    }

    static Stream<BadCommand> badCommands() {
        return Stream.of(
                usageError(List.of("--nosuch"), "service", "create", "--nosuch", "redis:3.0.6"),
                usageError(List.of("--nosuch"), "service", "update", "--nosuch", "taken"),
                usageError(List.of("nosuch"), "service", "nosuch"),
                usageError(List.of("nosuch"), "nosuch"),
                usageError(List.of("IMAGE"), "service", "create"),
                usageError(List.of("--update-delay", "10x"), "service", "create", "--update-delay", "10x",
                        "redis:3.0.6"),
                usageError(List.of("--update-delay", "10x"), "service", "update", "--update-delay", "10x", "taken"),
                usageError(List.of("--replicas", "-1"), "service", "create", "--replicas", "-1", "redis:3.0.6"),
                usageError(List.of("--replicas", "abc"), "service", "create", "--replicas", "abc", "redis:3.0.6"),
                usageError(List.of("--replicas", "abc"), "service", "update", "--replicas", "abc", "taken"),
                usageError(List.of("taken", "-1"), "service", "scale", "taken=-1"),
                usageError(List.of("taken", "abc"), "service", "scale", "taken=abc"),
                usageError(List.of("--update-failure-action", "explode"), "service", "create",
                        "--update-failure-action", "explode", "redis:3.0.6"),
                rejected(List.of("nosuch"), "service", "update", "--image", "redis:3.0.7", "nosuch"),
                rejected(List.of("nosuch"), "service", "inspect", "nosuch"),
                rejected(List.of("nosuch"), "service", "ps", "nosuch"),
                rejected(List.of("nosuch"), "service", "rm", "nosuch"),
                rejected(List.of("nosuch"), "service", "scale", "nosuch=2"),
                rejected(List.of("name", "in valid"), "service", "create", "--name", "in valid", "redis:3.0.6"),
                rejected(List.of("image", "Redis:3.0.6"), "service", "create", "--name", "new", "Redis:3.0.6"),
                rejected(List.of("image", "redis:3.0.6:1"), "service", "update", "--image", "redis:3.0.6:1", "taken"),
                rejected(List.of("taken", "already exists"), "service", "create", "--name", "taken", "redis:3.0.6"),
                rejected(List.of("already exists"), "service", "create", "--name", "TAKEN", "redis:3.0.6"),
                usageError(List.of("--driver", "macvlan"), "network", "create", "--driver", "macvlan", "new"),
                usageError(List.of("--endpoint-mode", "x"), "service", "create", "--endpoint-mode", "x", "redis:3.0.6"),
                rejected(List.of("10.80.0.0/33"), "network", "create", "--subnet", "10.80.0.0/33", "new"),
                rejected(List.of("nosuch"), "network", "rm", "nosuch"),
                rejected(List.of("nosuch"), "network", "inspect", "nosuch"),
                rejected(List.of("network nosuch"), "service", "create", "--network", "nosuch", "redis:3.0.6"),
                rejected(List.of("port 80", "vip"), "service", "create", "--endpoint-mode", "dnsrr", "-p", "80:80",
                        "redis:3.0.6"),
                unreachable(List.of("/no/such/mure.sock"), "--host", "unix:///no/such/mure.sock", "service", "ls"),
                unreachable(List.of("127.0.0.1:1"), "--host", "http://127.0.0.1:1", "service", "ls"),
                usageError(List.of("--host", "ftp://x"), "--host", "ftp://x", "service", "ls"));
    }

    private static BadCommand usageError(List<String> fragments, String... command) {
        return new BadCommand(WRONG_USAGE, fragments, List.of(command));
    }

    private static BadCommand unreachable(List<String> fragments, String... command) {
        return new BadCommand(UNREACHABLE, fragments, List.of(command));
    }

    private static BadCommand rejected(List<String> fragments, String... command) {
        return new BadCommand(FAILURE, fragments, List.of(command));
    }

    @ParameterizedTest
    @MethodSource("badCommands")
    void reportsTheErrorInOneLine(BadCommand badCommand) {
        VisibleState before = VisibleState.capture();
        CliResult result = SHARED.get().cli().run(badCommand.command().toArray(String[]::new));

        assertThat(result.exitCode()).as("exit code of %s", result).isEqualTo(badCommand.exitCode());
        assertThat(result.err().lines().toList()).as("standard error of %s", result).singleElement().asString()
                .startsWith("mure: ")
                .contains(badCommand.fragments());
        assertThat(VisibleState.capture()).isEqualTo(before);
    }

    @Test
    void rejectsAnOversizedBody() throws IOException {
        VisibleState before = VisibleState.capture();
        String label = "x".repeat(5 * 1024 * 1024);
        Response response = SHARED.get().awaitLeader().api().exchange(Request.post("/mure.v1.Control/CreateService")
                .withJson("{\"spec\":{\"name\":\"big\",\"labels\":[{\"key\":\"l\",\"value\":\"" + label + "\"}]}}"),
                Duration.ofSeconds(20));
        assertThat(response.status()).as("status of %s", response.text()).isEqualTo(429);
        assertThat(response.text().lines().toList()).singleElement().asString().contains("resource_exhausted", "bytes");
        assertThat(VisibleState.capture()).isEqualTo(before);
    }

    @Test
    void rejectsAWriteWithoutALeader() {
        ClusterHarness cluster = SHARED.get();
        VisibleState before = VisibleState.capture();
        // Kill the leader first, so that it cannot have accepted the write. Paused, the follower elects no successor.
        List<MureProcess> killed = List.of(cluster.awaitLeader().process(), cluster.follower().process());
        killed.getLast().pause();
        killed.forEach(MureProcess::kill);

        CliResult write = cluster.cli().run("service", "create", "--name", "new", "redis:3.0.6");
        assertThat(write.exitCode()).as("exit code of %s", write).isEqualTo(UNREACHABLE);
        assertThat(write.err().lines().toList()).as("standard error of %s", write).singleElement().asString()
                .startsWith("mure: ").contains("2 of 3 managers are unreachable");

        killed.forEach(MureProcess::start);
        cluster.awaitReady();
        assertThat(cluster.control().services()).extracting(ServiceView::getId)
                .isEqualTo(before.services().stream().map(ServiceView::getId).toList());
    }
}
