package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.EngineApi;
import dev.mure.it.docker.EngineContainer;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureCli;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.params.provider.Arguments;

/**
 * A stack that a user manages with one client, {@code mure} or {@code docker}. What runs is read from the engines. In
 * files, commands and expected messages, {@code STACK} stands for its name.
 */
final class TypedStack implements AutoCloseable {

    private static final AtomicInteger COUNT = new AtomicInteger();

    /** A container that has started. While it runs, {@code finished} is {@link Instant#MAX}. */
    record Container(String node, String taskId, String service, long pid, Instant started, Instant finished) {

        boolean isRunning() {
            return finished.equals(Instant.MAX);
        }
    }

    private final ClusterHarness cluster;
    private final VolumeHosts hosts;
    private final String client;
    private final MureCli shell;
    private final String name;

    TypedStack(ClusterHarness cluster, VolumeHosts hosts, String client) {
        this.cluster = cluster;
        this.hosts = hosts;
        this.client = client;
        name = client + COUNT.incrementAndGet();
        shell = cluster.cli().with("DOCKER_HOST", cluster.manager("m1").host());
    }

    /** Returns the arguments of a test that takes a client and a row. */
    static <T> Stream<Arguments> withEachClient(List<T> rows, Function<T, String> name) {
        return rows.stream().flatMap(row -> Stream.of("mure", "docker")
                .map(client -> Arguments.argumentSet(client + ": " + name.apply(row), client, row)));
    }

    boolean usesDocker() {
        return client.equals("docker");
    }

    private String expand(String text) {
        return text.replace("STACK", name);
    }

    CliResult deploy(String file) {
        return shell.withInput(expand(file)).type(client + " stack deploy --detach=true -c - " + name);
    }

    /** Types a command, without the client's name. */
    CliResult type(String arguments) {
        return shell.type(client + " " + expand(arguments));
    }

    /** Types a line on a worker, where both clients talk to Mure's sockets. */
    CliResult typeOn(String node, String line) {
        return cluster.cli(cluster.agentHost(node))
                .with("DOCKER_HOST", "unix://" + cluster.directory().resolve(node).resolve("docker.sock")).type(line);
    }

    /** Types a command that Docker's client lacks. */
    CliResult mure(String arguments) {
        return shell.type("mure " + expand(arguments));
    }

    /** As {@link VolumeHosts#shell}. */
    void onHost(String node, String script) {
        String _ = hosts.shell(node, expand(script));
    }

    void assertRefused(CliResult result, String... words) {
        assertThat(result.exitCode()).as("%s", result).isNotZero();
        assertThat(result.err()).contains(Stream.of(words).map(this::expand).toList());
    }

    /** Returns the containers in the order of their starts. */
    List<Container> containers() {
        List<Container> containers = new ArrayList<>();
        for (String node : VolumeHosts.NODES) {
            EngineApi engine = hosts.engine(node).api();
            for (EngineContainer listed : engine.containers("com.docker.stack.namespace=" + name)) {
                JsonObject state;
                try {
                    state = JsonParser.parseString(engine.inspect(listed.id())).getAsJsonObject()
                            .getAsJsonObject("State");
                } catch (IllegalStateException _) {
                    continue; // It was removed after the listing.
                }
                Instant started = Instant.parse(state.get("StartedAt").getAsString());
                if (started.isAfter(Instant.EPOCH)) {
                    containers.add(new Container(node, listed.taskId(),
                            listed.labels().getOrDefault("com.docker.swarm.service.name", ""),
                            state.get("Pid").getAsLong(), started,
                            state.get("Running").getAsBoolean()
                                    ? Instant.MAX
                                    : Instant.parse(state.get("FinishedAt").getAsString())));
                }
            }
        }
        containers.sort(Comparator.comparing(Container::started));
        return containers;
    }

    List<Container> running() {
        return containers().stream().filter(Container::isRunning).toList();
    }

    List<Container> awaitRunning(int count) {
        return awaitReplaced(count, List.of());
    }

    /** Waits until so many containers run, and none of them is an old one. */
    List<Container> awaitReplaced(int count, List<Container> old) {
        return awaiting(count + " containers run, and none of " + old).until(this::running,
                running -> running.size() == count && running.stream().noneMatch(old::contains)
                        && areReported(running));
    }

    /** An update keeps an old task only if the managers know that it runs. */
    private boolean areReported(List<Container> running) {
        return cluster.control().tasks().stream().map(TaskView::getTask)
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_RUNNING).map(Task::getId).toList()
                .containsAll(running.stream().map(Container::taskId).toList());
    }

    static ConditionFactory awaiting(String description) {
        return CommandWaits.awaiting(description).pollInterval(Duration.ofMillis(250));
    }

    /** Also undoes what the test has done to the nodes. */
    @Override
    public void close() {
        cluster.heal();
        cluster.awaitReady();
        shell.type("for node in " + String.join(" ", VolumeHosts.NODES)
                + "; do docker node update --availability active $node || exit; done; docker stack rm " + name)
                .succeeded();
        List<Container> _ = awaitRunning(0);
    }
}
