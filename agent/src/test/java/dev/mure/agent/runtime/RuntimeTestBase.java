package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests that run containers on a real runtime. Removes leftover containers after each test. */
public abstract class RuntimeTestBase {

    protected static final Duration TIMEOUT = Duration.ofSeconds(20);

    protected final NodeScope scope = new NodeScope("cluster-" + UUID.randomUUID(), "node-1");
    private final List<ContainerRuntime> openRuntimes = new ArrayList<>();
    protected ContainerRuntime runtime;
    private int taskCount;

    /** Opens the runtime as the given node's agent does at startup. */
    protected abstract ContainerRuntime open(NodeScope node) throws Exception;

    /** Returns an image with a shell. */
    protected abstract String image();

    @BeforeEach
    void openRuntime() throws Exception {
        runtime = openTracked(scope);
    }

    @AfterEach
    void removeAll() throws Exception {
        for (ExistingContainer existing : runtime.listContainers(scope)) {
            runtime.remove(existing.container());
        }
        openRuntimes.forEach(ContainerRuntime::close);
    }

    protected ExistingContainer prepare(String script) throws Exception {
        return runtime.prepare(scope, request(script, ContainerSpec.newBuilder()));
    }

    protected ContainerRef start(String script) throws Exception {
        ContainerRef container = prepare(script).container();
        runtime.start(container);
        return container;
    }

    /** Signals a running container once it can receive the signal, and waits for its exit. */
    protected void stop(ContainerRef container) throws Exception {
        Optional<StopSignal> signal = runtime.stopSignal(container);
        if (signal.isPresent()) {
            await().atMost(TIMEOUT).until(() -> signal.get().disposition() != StopSignal.Disposition.DROPPED);
            signal.get().send();
            var _ = runtime.await(container);
        }
    }

    protected ContainerRequest request(String script, ContainerSpec.Builder spec) {
        return request(spec.setImage(image()).addAllCommand(List.of("/bin/sh", "-c", script)).build());
    }

    protected ContainerRequest request(ContainerSpec spec) {
        taskCount++;
        return new ContainerRequest("task" + taskCount + "x" + UUID.randomUUID().toString().replace("-", ""),
                "service-1",
                "web", 1, taskCount, TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty());
    }

    protected void awaitOutput(ContainerRef container, String line) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(runtime.logs(container, 100)).contains(line));
    }

    protected ContainerState stateOf(ContainerRef container) throws Exception {
        Optional<ExistingContainer> existing = runtime.find(scope, container.taskId());
        return existing.map(ExistingContainer::state).orElseGet(ContainerState.Absent::new);
    }

    protected ContainerRuntime openTracked(NodeScope node) throws Exception {
        ContainerRuntime created = open(node);
        openRuntimes.add(created);
        return created;
    }
}
