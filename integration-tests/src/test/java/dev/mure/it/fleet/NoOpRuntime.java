package dev.mure.it.fleet;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.runtime.AttachedRun;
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
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageFound;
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
final class NoOpRuntime implements ContainerRuntime {

    private static final ContainerState RUNNING = new ContainerState.Running(0);
    private static final ContainerState STOPPED = new ContainerState.Exited(0, "");

    private static final class Container {
        private final ContainerRef ref;
        private final String image;
        private final CountDownLatch exited = new CountDownLatch(1);
        private volatile ContainerState state = new ContainerState.Created();

        Container(ContainerRequest request) {
            ref = new ContainerRef(request.taskId(), request.taskId());
            image = request.task().getContainer().getImage();
        }

        ExistingContainer snapshot() {
            return new ExistingContainer(ref, state);
        }

        void stop() {
            state = STOPPED;
            exited.countDown();
        }
    }

    private final Map<String, Container> containers = new ConcurrentHashMap<>();
    private final LongAdder started = new LongAdder();
    private final InetSocketAddress taskPort;

    NoOpRuntime(InetSocketAddress taskPort) {
        this.taskPort = taskPort;
    }

    /** Returns the number of containers started so far. */
    long startedCount() {
        return started.sum();
    }

    /** Returns the image of each running container. */
    Stream<String> runningImages() {
        return containers.values().stream().filter(container -> container.state.equals(RUNNING))
                .map(container -> container.image);
    }

    private Optional<Container> lookup(String taskId) {
        return Optional.ofNullable(containers.get(taskId));
    }

    @Override
    public RuntimeDescription describe() {
        return new RuntimeDescription("idle", "1", new SpecSupport(List.of(), List.of()), false);
    }

    @Override
    public List<ExistingContainer> listContainers(NodeScope scope) {
        return containers.values().stream().map(Container::snapshot).toList();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId) {
        return lookup(taskId).map(Container::snapshot);
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request,
            Consumer<CodedError> onRegistryError) {
        return containers.computeIfAbsent(request.taskId(), _ -> new Container(request)).snapshot();
    }

    @Override
    public ExistingContainer start(ContainerRef ref, List<TaskFile> files, NetworkAttachments attachments) {
        Container container = lookup(ref.taskId()).orElseThrow();
        container.state = RUNNING;
        started.increment();
        return container.snapshot();
    }

    @Override
    public ContainerState await(ContainerRef ref) throws InterruptedException {
        Optional<Container> container = lookup(ref.taskId());
        if (container.isPresent()) {
            container.get().exited.await();
        }
        return STOPPED;
    }

    @Override
    public Optional<StopSignal> stopSignal(ContainerRef ref) {
        return lookup(ref.taskId()).map(container -> container::stop);
    }

    @Override
    public void kill(ContainerRef ref) {
        lookup(ref.taskId()).ifPresent(Container::stop);
    }

    @Override
    public void remove(ContainerRef ref) {
        Optional.ofNullable(containers.remove(ref.taskId())).ifPresent(Container::stop);
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> running, Duration timeout) {
        UsageSample.Reading zero = new UsageSample.Reading(0, Duration.ZERO, Duration.ofNanos(System.nanoTime()));
        return new UsageSample(running.stream().collect(Collectors.toMap(ref -> ref, _ -> zero)), "");
    }

    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port) {
        return Optional.of(taskPort);
    }

    // --- Features that a simulated node lacks

    @Override
    public List<NeighbourContainer> listNeighbours(NodeScope scope) {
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
    public ImageFound resolveDigest(String image, Optional<StoredLogin> login, Duration timeout) {
        return ImageFound.getDefaultInstance();
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth previous) {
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
    public ExistingContainer startAttached(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments,
            AttachedRun run) {
        throw new UnsupportedOperationException("this runtime has no processes");
    }

    @Override
    public TaskAccess access() {
        throw new UnsupportedOperationException("these tasks have no logs and no shell");
    }

    @Override
    public void close() {}
}
