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
public abstract class RuntimeTests {

    protected static final Duration SOON = Duration.ofSeconds(20);
    protected static final Duration LONG_GRACE = Duration.ofSeconds(60);

    protected final NodeScope scope = new NodeScope("cluster-" + UUID.randomUUID(), "node-1");
    private final List<ContainerRuntime> opened = new ArrayList<>();
    protected ContainerRuntime runtime;
    private int tasks;

    /** Opens the runtime as the given node's agent does at startup. */
    protected abstract ContainerRuntime open(NodeScope node) throws Exception;

    /** Returns an image with a shell. */
    protected abstract String image();

    @BeforeEach
    void openFirst() throws Exception {
        runtime = opened(scope);
    }

    @AfterEach
    void removeAll() throws Exception {
        for (ExistingContainer held : runtime.listContainers(scope)) {
            runtime.remove(held.container());
        }
        opened.forEach(ContainerRuntime::close);
    }

    protected ExistingContainer prepare(String script) throws Exception {
        return runtime.prepare(scope, request(script, ContainerSpec.newBuilder()));
    }

    protected ContainerRef start(String script) throws Exception {
        ContainerRef container = prepare(script).container();
        runtime.start(container);
        return container;
    }

    protected ContainerRequest request(String script, ContainerSpec.Builder spec) {
        return request(spec.setImage(image()).addAllCommand(List.of("/bin/sh", "-c", script)).build());
    }

    protected ContainerRequest request(ContainerSpec spec) {
        tasks++;
        return new ContainerRequest("task" + tasks + "x" + UUID.randomUUID().toString().replace("-", ""), "service-1",
                "web", 1, tasks, TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty());
    }

    protected void awaitOutput(ContainerRef container, String line) {
        await().atMost(SOON).untilAsserted(() -> assertThat(runtime.logs(container, 100)).contains(line));
    }

    protected ContainerState stateOf(ContainerRef container) throws Exception {
        Optional<ExistingContainer> held = runtime.find(scope, container.taskId());
        return held.map(ExistingContainer::state).orElseGet(ContainerState.Absent::new);
    }

    protected ContainerRuntime opened(NodeScope node) throws Exception {
        ContainerRuntime another = open(node);
        opened.add(another);
        return another;
    }
}
