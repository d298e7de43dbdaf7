package dev.mure.agent.runtime;

import dev.mure.agent.files.TaskFile;
import dev.mure.node.registry.StoredLogin;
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
    private final Map<String, Fake> containers = new HashMap<>();
    private final List<String> calls = new ArrayList<>();
    private final Map<String, CompletableFuture<Void>> gates = new HashMap<>();
    private final Map<String, ContainerRuntimeException> failures = new HashMap<>();

    private final Map<String, List<String>> outputs = new HashMap<>();
    private final Map<String, ContainerHealth> healths = new HashMap<>();
    private final Map<String, List<PortConfig>> ports = new HashMap<>();
    private final List<ContainerRequest> requests = new ArrayList<>();
    private final Map<String, String> digests = new HashMap<>();
    private final Map<String, InetSocketAddress> endpoints = new HashMap<>();
    private final Map<String, OpenConnections> connections = new HashMap<>();
    private String registryTrouble = "";

    private static final class Fake {
        final NodeScope scope;
        ContainerState state = new ContainerState.Created();
        ContainerHealth health = new ContainerHealth.None();
        CompletableFuture<ContainerState> end = new CompletableFuture<>();

        Fake(NodeScope scope) {
            this.scope = scope;
        }
    }

    // --- Test controls

    /** Returns the recorded calls, for example `start a`. Most read-only calls are not recorded. */
    public synchronized List<String> calls() {
        return List.copyOf(calls);
    }

    /** Sets the client connections that are open to a task. */
    public synchronized void connections(String taskId, OpenConnections open) {
        connections.put(taskId, open);
    }

    /** Blocks matching calls, for example `prepare a`, until {@link #unblock}. */
    public synchronized void block(String call) {
        gates.put(call, new CompletableFuture<>());
    }

    public synchronized void open(String call) {
        Objects.requireNonNull(gates.remove(call), call).complete(null);
    }

    /** Fails matching calls until {@link #clearFailure}. */
    public synchronized void fail(String call, ContainerRuntimeException failure) {
        failures.put(call, failure);
    }

    public synchronized void heal(String call) {
        failures.remove(call);
    }

    /** Sets the registry problem that later prepare calls report; empty for none. */
    public synchronized void registryTrouble(String why) {
        registryTrouble = why;
    }

    private synchronized String registryTrouble() {
        return registryTrouble;
    }

    /** Sets the digest that the registry returns for an image. */
    public synchronized void digest(String image, String digest) {
        digests.put(image, digest);
    }

    /** Sets the log lines of the task's container. */
    public synchronized void output(String taskId, List<String> lines) {
        outputs.put(taskId, lines);
    }

    /** Sets the health of the task's container, effective from its start. */
    public synchronized void health(String taskId, ContainerHealth health) {
        healths.put(taskId, health);
        Fake fake = containers.get(taskId);
        if (fake != null) {
            fake.health = health;
        }
        notifyAll();
    }

    /** Sets the ports that the task's container publishes while it runs. */
    public synchronized void ports(String taskId, List<PortConfig> published) {
        ports.put(taskId, published);
    }

    /** Sets the address at which a port of the task's container is reachable. */
    public synchronized void endpoint(String taskId, int port, InetSocketAddress address) {
        endpoints.put(taskId + ":" + port, address);
    }

    /** Returns the requests of all containers prepared so far. */
    public synchronized List<ContainerRequest> requests() {
        return List.copyOf(requests);
    }

    /** Adds a container, as if an earlier agent had left it behind. */
    public synchronized void put(NodeScope scope, String taskId, ContainerState state) {
        Fake fake = new Fake(scope);
        fake.health = healths.getOrDefault(taskId, fake.health);
        containers.put(taskId, fake);
        become(fake, state);
    }

    /** Makes the container exit or disappear. */
    public synchronized void end(String taskId, ContainerState state) {
        Fake fake = Objects.requireNonNull(containers.get(taskId), taskId);
        if (state instanceof ContainerState.Absent) {
            containers.remove(taskId);
        }
        become(fake, state);
    }

    /** Simulates an external restart of an exited container. */
    public synchronized void restart(String taskId) {
        Fake fake = Objects.requireNonNull(containers.get(taskId), taskId);
        fake.end = new CompletableFuture<>();
        become(fake, new ContainerState.Running(200));
    }

    public synchronized ContainerState state(String taskId) {
        Fake fake = containers.get(taskId);
        return fake == null ? new ContainerState.Absent() : fake.state;
    }

    // --- ContainerRuntime

    @Override
    public RuntimeDescription describe() {
        return new RuntimeDescription("fake", "1", new SpecSupport(List.of(), List.of()), false);
    }

    @Override
    public synchronized List<ExistingContainer> listContainers(NodeScope scope) throws ContainerRuntimeException {
        failIfTold("inventory");
        List<ExistingContainer> held = new ArrayList<>();
        containers.forEach((taskId, fake) -> {
            if (fake.scope.equals(scope)) {
                held.add(held(taskId, fake));
            }
        });
        return held;
    }

    /** Reports the volume {@code data} for each container. */
    @Override
    public synchronized List<NeighbourContainer> listNeighbours(NodeScope own) {
        List<NeighbourContainer> found = new ArrayList<>();
        containers.forEach((taskId, fake) -> {
            if (fake.scope.clusterId().equals(own.clusterId()) && !fake.scope.equals(own)) {
                found.add(new NeighbourContainer(fake.scope.nodeId(), held(taskId, fake).container(),
                        SlotKey.newBuilder().setServiceId("db").setSlot(1).build(), List.of("data")));
            }
        });
        return found;
    }

    @Override
    public void removeNeighbour(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        enter("clear " + container.container().taskId());
        remove(container.container());
    }

    @Override
    public List<String> listVolumes() {
        return List.of("data", "other");
    }

    @Override
    public synchronized Optional<ExistingContainer> find(NodeScope scope, String taskId)
            throws ContainerRuntimeException {
        failIfTold("find " + taskId);
        return Optional.ofNullable(containers.get(taskId)).filter(fake -> fake.scope.equals(scope))
                .map(fake -> held(taskId, fake));
    }

    @Override
    public synchronized boolean isProcessOf(ContainerRef container, long pid) {
        return state(container.taskId()).equals(new ContainerState.Running(pid));
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble)
            throws ContainerRuntimeException, InterruptedException {
        String trouble = registryTrouble();
        if (!trouble.isEmpty()) {
            registryTrouble.accept(trouble);
        }
        enter("prepare " + request.taskId());
        synchronized (this) {
            requests.add(request);
            return held(request.taskId(), containers.computeIfAbsent(request.taskId(), _ -> new Fake(scope)));
        }
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> running, Duration limit) {
        return new UsageSample(Map.of(), "these containers use nothing");
    }

    @Override
    public synchronized Optional<String> resolveDigest(String image, Optional<StoredLogin> login, Duration limit)
            throws ContainerRuntimeException {
        calls.add("look up " + image);
        ContainerRuntimeException failure = failures.get("look up " + image);
        if (failure != null) {
            throw failure;
        }
        return Optional.ofNullable(digests.get(image));
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        enter("start " + container.taskId());
        synchronized (this) {
            Fake fake = existing(container);
            fake.health = healths.getOrDefault(container.taskId(), fake.health);
            become(fake, new ContainerState.Running(100));
            return held(container.taskId(), fake);
        }
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        CompletableFuture<ContainerState> end;
        synchronized (this) {
            failIfTold("await " + container.taskId());
            end = existing(container).end;
        }
        try {
            return end.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public synchronized Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen)
            throws ContainerRuntimeException, InterruptedException {
        while (true) {
            Fake fake = existing(container);
            if (!(fake.state instanceof ContainerState.Running)) {
                return Optional.empty();
            }
            if (!fake.health.equals(seen)) {
                return Optional.of(fake.health);
            }
            wait();
        }
    }

    @Override
    public synchronized boolean awaitRestart(ContainerRef container) throws InterruptedException {
        while (true) {
            Fake fake = containers.get(container.taskId());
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

    @Override
    public void stop(ContainerRef container, Duration grace) throws ContainerRuntimeException, InterruptedException {
        enter("stop " + container.taskId());
        synchronized (this) {
            become(existing(container), new ContainerState.Exited(0, ""));
        }
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        enter("remove " + container.taskId());
        synchronized (this) {
            containers.remove(container.taskId());
            notifyAll();
        }
    }

    @Override
    public void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException {
        enter("delete volume " + name);
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException, InterruptedException {
        CompletableFuture<Void> gate;
        synchronized (this) {
            failIfTold("logs " + container.taskId());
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

    private void enter(String call) throws ContainerRuntimeException, InterruptedException {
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
            failIfTold(call);
        }
    }

    @Override
    public TaskAccess access() {
        throw new UnsupportedOperationException("nobody looks into tasks of this runtime");
    }

    private void failIfTold(String call) throws ContainerRuntimeException {
        ContainerRuntimeException failure = failures.get(call);
        if (failure != null) {
            throw failure;
        }
    }

    private Fake existing(ContainerRef container) throws ContainerRuntimeException {
        Fake fake = containers.get(container.taskId());
        if (fake == null) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                    "No such container: " + container.taskId());
        }
        return fake;
    }

    private void become(Fake fake, ContainerState state) {
        fake.state = state;
        notifyAll();
        if (!(state instanceof ContainerState.Running) && !(state instanceof ContainerState.Created)) {
            fake.end.complete(state);
        }
    }

    private ExistingContainer held(String taskId, Fake fake) {
        return new ExistingContainer(new ContainerRef(taskId, "container-" + taskId), fake.state, fake.health,
                Optional.of("sha256:" + taskId),
                fake.state instanceof ContainerState.Running ? ports.getOrDefault(taskId, List.of()) : List.of());
    }
}
