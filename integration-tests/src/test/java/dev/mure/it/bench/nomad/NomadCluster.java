package dev.mure.it.bench.nomad;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three Nomad servers with default timeouts and without TLS, and optionally a client. They run in a network namespace
 * that has no route to any other host, so requests are sent with {@code curl} from inside that namespace.
 */
public final class NomadCluster implements AutoCloseable {

    private static final int SERVERS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    /** Short, because a follower forwards a write to a frozen leader and then waits for its response. */
    private static final Duration WRITE_ATTEMPT_TIMEOUT = Duration.ofMillis(250);
    /** As root, a client would create cgroups on the host and leave them behind. */
    private static final List<String> AS_NOBODY =
            List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");

    private static final String SERVER_CONFIG = """
            server {
              enabled = true
              bootstrap_expect = %d
              server_join {
                retry_join = [%s]
                retry_interval = "1s"
              }
            }
            autopilot {
              cleanup_dead_servers = false
            }
            """.formatted(SERVERS, quotedAddresses(NomadProcess::serfAddress));

    private static final String CLIENT_CONFIG = """
            client {
              enabled = true
              servers = [%s]
              network_interface = "lo"
              cpu_total_compute = 10000
              options = {
                "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce,consul,vault"
                "driver.allowlist" = "raw_exec"
              }
            }
            plugin "raw_exec" {
              config {
                enabled = true
              }
            }
            """.formatted(quotedAddresses(NomadProcess::rpcAddress));

    private final Path directory = Files.createTempDirectory("mure-nomad");
    private final NamespaceNetwork network = NamespaceNetwork.create();
    private final List<String> inNamespace = network.host("nomad").launcher();
    private final List<String> nomad;
    private final List<NomadProcess> servers = new ArrayList<>();
    private final List<NomadProcess> clients = new ArrayList<>();
    private int writes;

    private NomadCluster(Path executable) throws IOException {
        nomad = Stream.of(inNamespace, AS_NOBODY, List.of(executable.toString())).flatMap(List::stream).toList();
    }

    /**
     * Starts the servers and waits for a leader.
     *
     * @param onSkipped receives the reason if Nomad cannot be measured on this host; the result is then empty
     */
    public static Optional<NomadCluster> startIfInstalled(Consumer<String> onSkipped) throws IOException {
        Optional<Path> executable = ThirdPartyTools.findOnPath("nomad");
        if (executable.isEmpty() || !NamespaceNetwork.isSupported()) {
            onSkipped.accept("Nomad is not measured: " + (executable.isEmpty() ? "not on the PATH" : "needs root"));
            return Optional.empty();
        }
        NomadCluster cluster = new NomadCluster(executable.get());
        try {
            cluster.startServers();
            return Optional.of(cluster);
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void startServers() throws IOException {
        SystemCommand.run(List.of("chown", "65534", directory.toString()));
        for (int number = 0; number < SERVERS; number++) {
            servers.add(new NomadProcess(nomad, directory, number, SERVER_CONFIG));
        }
        var _ = awaitLeader();
    }

    private static String quotedAddresses(IntFunction<String> address) {
        return IntStream.range(0, SERVERS).mapToObj(number -> '"' + address.apply(number) + '"')
                .collect(Collectors.joining(", "));
    }

    public long leaderPid() {
        return awaitLeader().pid();
    }

    public long followerPid() {
        return followerOf(awaitLeader()).pid();
    }

    /** Returns the process id of the client that {@link #runTasks} started. */
    public long clientPid() {
        return clients.getFirst().pid();
    }

    /** Scales a job of sleeping processes on one client, and waits until they run. */
    public void runTasks(int count) throws IOException {
        if (clients.isEmpty()) {
            clients.add(new NomadProcess(nomad, directory, SERVERS, CLIENT_CONFIG));
        }
        NomadProcess leader = awaitLeader();
        await("Nomad accepts the job").atMost(TIMEOUT)
                .until(() -> curl(REQUEST_TIMEOUT, "--data", jobSpec(count), leader.url("/v1/jobs")).isPresent());
        await("Nomad's tasks").atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1))
                .until(() -> countRunningTasks(leader) == count);
    }

    private static String jobSpec(int count) {
        return """
                {"Job": {"ID": "idle", "TaskGroups": [{"Name": "idle", "Count": %d, "EphemeralDisk": {"SizeMB": 10},
                  "Tasks": [{"Name": "idle", "Driver": "raw_exec",
                    "Config": {"command": "/bin/sleep", "args": ["100000"]},
                    "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1}, "Resources": {"CPU": 1, "MemoryMB": 10}}]}]}}
                """.formatted(count);
    }

    private long countRunningTasks(NomadProcess server) throws IOException, InterruptedException {
        requireAlive(clients.getFirst());
        return get(server, "/v1/job/idle/allocations").stream()
                .flatMap(allocations -> allocations.getAsJsonArray().asList().stream())
                .filter(allocation -> allocation.getAsJsonObject().get("ClientStatus").getAsString().equals("running"))
                .count();
    }

    /**
     * Kills or freezes the leader, and returns the time until a follower acknowledges the next write. Restores the
     * former leader afterwards.
     *
     * @param silent true for SIGSTOP, false for SIGKILL
     */
    public Duration measureFailover(boolean silent) throws IOException, InterruptedException {
        NomadProcess leader = awaitLeader();
        NomadProcess follower = followerOf(leader);
        awaitWrite(follower);
        long startNanos = System.nanoTime();
        if (silent) {
            leader.freeze();
        } else {
            leader.kill();
        }
        awaitWrite(follower);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        leader.recover();
        return elapsed;
    }

    /** Creates a namespace, which is one entry in Nomad's Raft log. Retries immediately. */
    private void awaitWrite(NomadProcess server) throws IOException, InterruptedException {
        writes++;
        String body = "{\"Name\": \"written-" + writes + "\"}";
        long startNanos = System.nanoTime();
        while (curl(WRITE_ATTEMPT_TIMEOUT, "--data", body, server.url("/v1/namespace")).isEmpty()) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IOException("Nomad acknowledged no write within " + TIMEOUT.toSeconds() + " s");
            }
        }
    }

    private NomadProcess followerOf(NomadProcess leader) {
        return servers.stream().filter(server -> !server.equals(leader)).findFirst().orElseThrow();
    }

    /** Waits until all servers report the same leader. */
    private NomadProcess awaitLeader() {
        return await("Nomad has a leader").atMost(TIMEOUT).until(this::findLeader, Optional::isPresent).orElseThrow();
    }

    private Optional<NomadProcess> findLeader() throws IOException, InterruptedException {
        Set<String> reported = new HashSet<>();
        for (NomadProcess server : servers) {
            requireAlive(server);
            reported.add(get(server, "/v1/status/leader?stale").map(JsonElement::getAsString).orElse(""));
        }
        return servers.stream().filter(server -> reported.stream().allMatch(server::hasRpcAddress)).findFirst();
    }

    private static void requireAlive(NomadProcess process) throws IOException {
        Optional<String> log = process.logIfExited();
        if (log.isPresent()) {
            throw new IOException("Nomad exited: " + log.get());
        }
    }

    private Optional<JsonElement> get(NomadProcess server, String path) throws IOException, InterruptedException {
        return curl(REQUEST_TIMEOUT, server.url(path)).map(JsonParser::parseString);
    }

    /** Returns the response's body; empty if the request failed or timed out. */
    private Optional<String> curl(Duration timeout, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(inNamespace);
        command.addAll(List.of("curl", "--silent", "--fail", "--noproxy", "*", "--max-time",
                Double.toString(timeout.toMillis() / 1000.0)));
        command.addAll(List.of(arguments));
        Process curl = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String body = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return curl.waitFor() == 0 ? Optional.of(body) : Optional.empty();
    }

    @Override
    public void close() {
        servers.forEach(NomadProcess::kill);
        clients.forEach(NomadProcess::kill);
        // Also kills the client's tasks and their helper processes.
        network.close();
        SystemCommand.run(List.of("rm", "-rf", directory.toString()));
    }
}
