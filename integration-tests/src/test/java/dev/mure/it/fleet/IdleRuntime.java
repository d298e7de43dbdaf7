package dev.mure.it.fleet;

import dev.mure.agent.files.TaskFile;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.PortConfig;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A runtime whose containers exist only in memory: each starts and stops immediately, and runs until it is stopped. */
final class IdleRuntime implements ContainerRuntime {

    private static final ContainerState RUNNING = new ContainerState.Running(0);
    private static final ContainerState STOPPED = new ContainerState.Exited(0, "");

    private static final class Container {
        private final ContainerRef ref;
        private final String image;
        private final CountDownLatch end = new CountDownLatch(1);
        private volatile ContainerState state = new ContainerState.Created();

        Container(ContainerRequest request) {
            ref = new ContainerRef(request.taskId(), request.taskId());
            image = request.task().getContainer().getImage();
        }

        ExistingContainer held() {
            return new ExistingContainer(ref, state);
        }

        void stop() {
            state = STOPPED;
            end.countDown();
        }
    }

    private final Map<String, Container> containers = new ConcurrentHashMap<>();
    private final LongAdder started = new LongAdder();

    /** Returns the number of containers started so far. */
    long started() {
        return started.sum();
    }

    /** Returns the image of each running container. */
    Stream<String> running() {
        return containers.values().stream().filter(container -> container.state.equals(RUNNING))
                .map(container -> container.image);
    }

    private Optional<Container> of(String taskId) {
        return Optional.ofNullable(containers.get(taskId));
    }

    @Override
    public RuntimeDescription describe() {
        return new RuntimeDescription("idle", "1", new SpecSupport(List.of(), List.of()), false);
    }

    @Override
    public List<ExistingContainer> listContainers(NodeScope scope) {
        return containers.values().stream().map(Container::held).toList();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId) {
        return of(taskId).map(Container::held);
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble) {
        return containers.computeIfAbsent(request.taskId(), _ -> new Container(request)).held();
    }

    @Override
    public ExistingContainer start(ContainerRef ref, List<TaskFile> files, NetworkAttachments attachments) {
        Container container = of(ref.taskId()).orElseThrow();
        container.state = RUNNING;
        started.increment();
        return container.held();
    }

    @Override
    public ContainerState await(ContainerRef ref) throws InterruptedException {
        Optional<Container> container = of(ref.taskId());
        if (container.isPresent()) {
            container.get().end.await();
        }
        return STOPPED;
    }

    @Override
    public void stop(ContainerRef ref, Duration grace) {
        of(ref.taskId()).ifPresent(Container::stop);
    }

    @Override
    public void remove(ContainerRef ref) {
        Optional.ofNullable(containers.remove(ref.taskId())).ifPresent(Container::stop);
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> running, Duration limit) {
        UsageSample.Reading nothing = new UsageSample.Reading(0, Duration.ZERO, Duration.ofNanos(System.nanoTime()));
        return new UsageSample(running.stream().collect(Collectors.toMap(ref -> ref, _ -> nothing)), "");
    }

    // --- Features that a simulated node lacks

    @Override
    public List<NeighbourContainer> listNeighbours(NodeScope own) {
        return List.of();
    }

    @Override
    public void removeNeighbour(NeighbourContainer container) {}

    @Override
    public List<String> listVolumes() {
        return List.of();
    }

    @Override
    public void deleteVolume(String name) {}

    @Override
    public boolean isProcessOf(ContainerRef container, long pid) {
        return false;
    }

    @Override
    public Optional<String> resolveDigest(String image, Optional<StoredLogin> login, Duration limit) {
        return Optional.empty();
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen) {
        return Optional.empty();
    }

    @Override
    public boolean awaitRestart(ContainerRef container) {
        return false;
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) {
        return List.of();
    }

    @Override
    public TaskAccess access() {
        throw new UnsupportedOperationException("these tasks have no logs and no shell");
    }

    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port) {
        return Optional.empty();
    }

    @Override
    public void close() {}
}
