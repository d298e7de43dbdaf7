package dev.mure.agent.runtime;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.TaskFile;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.ImageFound;
import dev.mure.v1.PortConfig;
import dev.mure.v1.SlotKey;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * An in-memory {@link ContainerRuntime}. Tests can block or fail calls, terminate containers, and inspect the recorded
 * calls. Like a real engine, it outlives the agents that use it.
 */
public final class FakeRuntime implements ContainerRuntime {

    // All fields are guarded by {@code this}.
    private final Map<String, FakeContainer> containers = new HashMap<>();
    private final List<String> calls = new ArrayList<>();
    private final Map<String, CompletableFuture<Void>> gates = new HashMap<>();
    private final Map<String, ContainerRuntimeException> failures = new HashMap<>();
    private final Map<String, Integer> bugs = new HashMap<>();

    private final Map<String, List<String>> outputs = new HashMap<>();
    private final Map<String, ContainerHealth> healthByTask = new HashMap<>();
    private Optional<FailedCheck> failedCheck = Optional.empty();
    private final Map<String, List<PortConfig>> ports = new HashMap<>();
    private final List<ContainerRequest> requests = new ArrayList<>();
    private final Map<String, String> digests = new HashMap<>();
    private final Map<String, InetSocketAddress> endpoints = new HashMap<>();
    private final Map<String, OpenConnections> connections = new HashMap<>();
    private final Map<String, StopSignal.Disposition> dispositions = new HashMap<>();
    private long nextRestartPid = 200;
    private String registryProblem = "";
    private Optional<VolumeHost> volumeHost = Optional.empty();

    private static final class FakeContainer {
        final NodeScope scope;
        ContainerState state = new ContainerState.Created();
        boolean signalled;
        ContainerHealth health = new ContainerHealth.None();
        CompletableFuture<ContainerState> exit = new CompletableFuture<>();

        FakeContainer(NodeScope scope) {
            this.scope = scope;
        }
    }

    // --- Test controls

    /** Returns the recorded calls, for example `start a`. Most read-only calls are not recorded. */
    public synchronized List<String> calls() {
        return List.copyOf(calls);
    }

    public synchronized void setVolumeHost(VolumeHost host) {
        volumeHost = Optional.of(host);
    }

    @Override
    public synchronized Optional<VolumeHost> volumeHost() {
        return volumeHost;
    }

    /** Sets the client connections that are open to a task. */
    public synchronized void setOpenConnections(String taskId, OpenConnections open) {
        connections.put(taskId, open);
    }

    /** Makes the task's container survive its stop signal, with this disposition. */
    public synchronized void setDisposition(String taskId, StopSignal.Disposition disposition) {
        dispositions.put(taskId, disposition);
    }

    /** Blocks matching calls, for example `prepare a`, until {@link #unblock}. */
    public synchronized void block(String call) {
        gates.put(call, new CompletableFuture<>());
    }

    public synchronized void unblock(String call) {
        Objects.requireNonNull(gates.remove(call), call).complete(null);
    }

    /** Fails matching calls until {@link #clearFailure}. */
    public synchronized void fail(String call, ContainerRuntimeException failure) {
        failures.put(call, failure);
    }

    /** Makes the next matching calls throw an unchecked exception. */
    public synchronized void throwBug(String call, int times) {
        bugs.put(call, times);
    }

    public synchronized void clearFailure(String call) {
        failures.remove(call);
    }

    /** Sets the registry problem that later prepare calls report; empty for none. */
    public synchronized void registryProblem(String problem) {
        registryProblem = problem;
    }

    private synchronized String registryProblem() {
        return registryProblem;
    }

    /** Sets the digest that the registry returns for an image. */
    public synchronized void setDigest(String image, String digest) {
        digests.put(image, digest);
    }

    /** Sets the log lines of the task's container. */
    public synchronized void setOutput(String taskId, List<String> lines) {
        outputs.put(taskId, lines);
    }

    /** Sets the last check of all containers. */
    public synchronized void setFailedCheck(FailedCheck check) {
        failedCheck = Optional.of(check);
    }

    @Override
    public synchronized Optional<FailedCheck> lastFailedCheck(ContainerRef container) {
        return failedCheck;
    }

    /** Sets the health of the task's container, effective from its start. */
    public synchronized void setHealth(String taskId, ContainerHealth health) {
        healthByTask.put(taskId, health);
        FakeContainer fake = containers.get(taskId);
        if (fake != null) {
            fake.health = health;
        }
        notifyAll();
    }

    /** Sets the ports that the task's container publishes while it runs. */
    public synchronized void setPorts(String taskId, List<PortConfig> published) {
        ports.put(taskId, published);
    }

    /** Sets the address at which a port of the task's container is reachable. */
    public synchronized void setEndpoint(String taskId, int port, InetSocketAddress address) {
        endpoints.put(taskId + ":" + port, address);
    }

    /** Returns the requests of all containers prepared so far. */
    public synchronized List<ContainerRequest> requests() {
        return List.copyOf(requests);
    }

    /** Adds a container, as if an earlier agent had left it behind. */
    public synchronized void addContainer(NodeScope scope, String taskId, ContainerState state) {
        FakeContainer fake = new FakeContainer(scope);
        fake.health = healthByTask.getOrDefault(taskId, fake.health);
        containers.put(taskId, fake);
        transition(fake, state);
    }

    /** Makes the container exit or disappear. */
    public synchronized void terminate(String taskId, ContainerState state) {
        FakeContainer fake = Objects.requireNonNull(containers.get(taskId), taskId);
        if (state instanceof ContainerState.Absent) {
            containers.remove(taskId);
        }
        transition(fake, state);
    }

    /** Simulates an external restart of an exited container. */
    public synchronized void restart(String taskId) {
        FakeContainer fake = Objects.requireNonNull(containers.get(taskId), taskId);
        fake.exit = new CompletableFuture<>();
        transition(fake, new ContainerState.Running(nextRestartPid++));
    }

    public synchronized ContainerState state(String taskId) {
        FakeContainer fake = containers.get(taskId);
        return fake == null ? new ContainerState.Absent() : fake.state;
    }

    // --- ContainerRuntime

    @Override
    public RuntimeDescription describe() {
        return new RuntimeDescription("fake", "1", new SpecSupport(List.of(), List.of()), false);
    }

    @Override
    public synchronized List<ExistingContainer> listContainers(NodeScope scope) throws ContainerRuntimeException {
        throwIfConfigured("inventory");
        List<ExistingContainer> result = new ArrayList<>();
        containers.forEach((taskId, fake) -> {
            if (fake.scope.equals(scope)) {
                result.add(snapshot(taskId, fake));
            }
        });
        return result;
    }

    /** Reports the volume {@code data} for each container. */
    @Override
    public synchronized List<NeighbourContainer> listNeighbours(NodeScope scope) {
        List<NeighbourContainer> found = new ArrayList<>();
        containers.forEach((taskId, fake) -> {
            if (fake.scope.clusterId().equals(scope.clusterId()) && !fake.scope.equals(scope)) {
                found.add(new NeighbourContainer(fake.scope.nodeId(), snapshot(taskId, fake).container(),
                        SlotKey.newBuilder().setServiceId("db").setSlot(1).build(), List.of("data")));
            }
        });
        return found;
    }

    @Override
    public void removeNeighbour(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        interceptCall("clear " + container.container().taskId());
        remove(container.container());
    }

    @Override
    public List<String> listVolumes() {
        return List.of("data", "other");
    }

    @Override
    public synchronized Optional<ExistingContainer> find(NodeScope scope, String taskId)
            throws ContainerRuntimeException {
        throwIfConfigured("find " + taskId);
        return Optional.ofNullable(containers.get(taskId)).filter(fake -> fake.scope.equals(scope))
                .map(fake -> snapshot(taskId, fake));
    }

    @Override
    public synchronized boolean isProcessOf(ContainerRef container, long pid) {
        return state(container.taskId()).equals(new ContainerState.Running(pid));
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<CodedError> registryProblem)
            throws ContainerRuntimeException, InterruptedException {
        String problem = registryProblem();
        if (!problem.isEmpty()) {
            registryProblem.accept(new CodedError(Code.REGISTRY_BUSY, problem));
        }
        interceptCall("prepare " + request.taskId());
        synchronized (this) {
            requests.add(request);
            return snapshot(request.taskId(),
                    containers.computeIfAbsent(request.taskId(), _ -> new FakeContainer(scope)));
        }
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> running, Duration timeout) {
        return new UsageSample(Map.of(), "these containers use nothing");
    }

    @Override
    public void pullIfMissing(ImageName image, String platform, Optional<StoredLogin> login)
            throws ContainerRuntimeException, InterruptedException {
        interceptCall("pull " + image.name());
    }

    @Override
    public synchronized ImageFound resolveDigest(String image, Optional<StoredLogin> login, Duration timeout)
            throws ContainerRuntimeException {
        calls.add("look up " + image);
        ContainerRuntimeException failure = failures.get("look up " + image);
        if (failure != null) {
            throw failure;
        }
        return ImageFound.newBuilder().setDigest(digests.getOrDefault(image, "")).build();
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        interceptCall("start " + container.taskId());
        synchronized (this) {
            FakeContainer fake = requireContainer(container);
            fake.health = healthByTask.getOrDefault(container.taskId(), fake.health);
            transition(fake, new ContainerState.Running(100));
            return snapshot(container.taskId(), fake);
        }
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        CompletableFuture<ContainerState> exit;
        synchronized (this) {
            throwIfConfigured("await " + container.taskId());
            exit = requireContainer(container).exit;
        }
        try {
            return exit.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public synchronized Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth lastSeen)
            throws ContainerRuntimeException, InterruptedException {
        while (true) {
            FakeContainer fake = requireContainer(container);
            if (!(fake.state instanceof ContainerState.Running)) {
                return Optional.empty();
            }
            if (!fake.health.equals(lastSeen)) {
                return Optional.of(fake.health);
            }
            wait();
        }
    }

    @Override
    public synchronized boolean awaitRestart(ContainerRef container) throws InterruptedException {
        while (true) {
            FakeContainer fake = containers.get(container.taskId());
            if (fake == null || fake.state instanceof ContainerState.Running) {
                return fake != null;
            }
            wait();
        }
    }

    @Override
    public synchronized Optional<OpenConnections> openConnections(ContainerRef container) {
        return Optional.ofNullable(connections.get(container.taskId()));
    }

    /** A signal is the call `stop a`. If `respond a` fails, the signal is sent and its response is lost. */
    @Override
    public synchronized Optional<StopSignal> stopSignal(ContainerRef container) {
        String taskId = container.taskId();
        FakeContainer fake = containers.get(taskId);
        if (fake == null || !(fake.state instanceof ContainerState.Running)) {
            return Optional.empty();
        }
        return Optional.of(new StopSignal() {
            @Override
            public void send() throws ContainerRuntimeException, InterruptedException {
                interceptCall("stop " + taskId);
                synchronized (FakeRuntime.this) {
                    fake.signalled = true;
                    if (!dispositions.containsKey(taskId)) {
                        transition(fake, new ContainerState.Exited(0, ""));
                    }
                    throwIfConfigured("respond " + taskId);
                }
            }

            @Override
            public boolean wasSent(Duration age) {
                synchronized (FakeRuntime.this) {
                    return fake.signalled;
                }
            }

            @Override
            public Disposition disposition() {
                synchronized (FakeRuntime.this) {
                    return dispositions.getOrDefault(taskId, Disposition.OTHER);
                }
            }
        });
    }

    @Override
    public void kill(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        interceptCall("kill " + container.taskId());
        terminate(container.taskId(), new ContainerState.Exited(137, ""));
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        interceptCall("remove " + container.taskId());
        synchronized (this) {
            containers.remove(container.taskId());
            notifyAll();
        }
    }

    @Override
    public void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException {
        interceptCall("delete volume " + name);
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException, InterruptedException {
        CompletableFuture<Void> gate;
        synchronized (this) {
            throwIfConfigured("logs " + container.taskId());
            gate = gates.getOrDefault("logs " + container.taskId(), CompletableFuture.completedFuture(null));
        }
        try {
            gate.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
        synchronized (this) {
            List<String> all = outputs.getOrDefault(container.taskId(), List.of());
            return all.subList(Math.max(0, all.size() - lines), all.size());
        }
    }

    @Override
    public synchronized Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol,
            int port) {
        return Optional.ofNullable(endpoints.get(container.taskId() + ":" + port));
    }

    @Override
    public void close() {
        // Nothing to release.
    }

    private void interceptCall(String call) throws ContainerRuntimeException, InterruptedException {
        CompletableFuture<Void> gate;
        synchronized (this) {
            calls.add(call);
            gate = gates.getOrDefault(call, CompletableFuture.completedFuture(null));
        }
        try {
            gate.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
        synchronized (this) {
            throwIfConfigured(call);
        }
    }

    @Override
    public ExistingContainer startAttached(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments,
            AttachedRun run) {
        throw new UnsupportedOperationException("this runtime has no processes");
    }

    @Override
    public TaskAccess access() {
        throw new UnsupportedOperationException("nobody looks into tasks of this runtime");
    }

    private void throwIfConfigured(String call) throws ContainerRuntimeException {
        if (bugs.getOrDefault(call, 0) > 0) {
            bugs.merge(call, -1, Integer::sum);
            throw new IllegalStateException("bug in " + call);
        }
        ContainerRuntimeException failure = failures.get(call);
        if (failure != null) {
            throw failure;
        }
    }

    private FakeContainer requireContainer(ContainerRef container) throws ContainerRuntimeException {
        FakeContainer fake = containers.get(container.taskId());
        if (fake == null) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                    "No such container: " + container.taskId());
        }
        return fake;
    }

    private void transition(FakeContainer fake, ContainerState state) {
        fake.state = state;
        notifyAll();
        if (!(state instanceof ContainerState.Running) && !(state instanceof ContainerState.Created)) {
            fake.exit.complete(state);
        }
    }

    private ExistingContainer snapshot(String taskId, FakeContainer fake) {
        return new ExistingContainer(new ContainerRef(taskId, "container-" + taskId), fake.state, fake.health,
                Optional.of("sha256:" + taskId),
                fake.state instanceof ContainerState.Running ? ports.getOrDefault(taskId, List.of()) : List.of());
    }
}
