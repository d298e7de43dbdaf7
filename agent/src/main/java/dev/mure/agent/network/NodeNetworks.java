package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.node.Deadline;
import dev.mure.v1.HostCondition;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkMembership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this node's participation in overlay networks. Everything that it configures remains after {@link #close},
 * and the next agent takes it over.
 */
public final class NodeNetworks implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(NodeNetworks.class);

    /** For the changes that the {@link KernelWatcher} cannot see, such as those of legacy iptables. */
    private static final Duration KERNEL_RESYNC_INTERVAL = Duration.ofSeconds(30);
    private static final Duration UNWATCHED_RESYNC_INTERVAL = Duration.ofSeconds(5);
    private static final String NOT_SENT = "the managers have not sent it to this node yet";
    private static final Duration ENGINE_RESYNC_INTERVAL = Duration.ofSeconds(15);

    /**
     * Node-specific settings.
     *
     * @param keyFile file for the private key, in a directory private to the agent
     * @param port the UDP port to which other nodes send; queried once a network exists
     * @param device name of the mesh interface
     */
    public record Settings(String nodeId, Path keyFile, IntSupplier port, String device) {

        public Settings(String nodeId, Path keyFile, IntSupplier port) {
            this(nodeId, keyFile, port, MESH_INTERFACE);
        }
    }

    /** The label that holds the overlay network's id on the engine's bridge. */
    public static final String NETWORK_ID_LABEL = "mure.network";

    /** The WireGuard interface to the other nodes. */
    public static final String MESH_INTERFACE = "mure-wg";

    private final Settings settings;
    private final Optional<DockerNetworks> engine;
    private final Optional<EngineBridges> bridges;
    private final NetworkReadiness readiness;
    private final KernelConfigurator kernel;
    private final KernelWatcher watcher;
    private volatile Runnable kernelListener = () -> {};
    private final Optional<NetworkMonitor> monitor;
    private final Optional<DeadNodeFlows> deadNodeFlows;
    private Optional<ReconcileLoop> monitorLoop = Optional.empty();
    private volatile Optional<Loops> loops = Optional.empty();
    private volatile Optional<NetworkTable> table = Optional.empty();
    /** Newer than {@link #table} after changes that do not affect the kernel. */
    private volatile Optional<NetworkTable> received = Optional.empty();
    private volatile Optional<KernelConfigurator.Applied> applied = Optional.empty();
    private volatile CompletableFuture<Void> tableUpdated = new CompletableFuture<>();

    private final AtomicBoolean needsFullReconcile = new AtomicBoolean();
    /** Signals that the membership has changed and should be reported soon. */
    private final Semaphore changeSignal = new Semaphore(0);
    private volatile boolean wantsLowerNumber;
    private boolean stopped;

    /**
     * The reconcile loops, which start with the first network. They are separate so that a slow engine does not delay
     * the kernel updates for which task stops wait.
     */
    private record Loops(ReconcileLoop kernel, ReconcileLoop engine) {}

    /**
     * Changes nothing on the host yet.
     *
     * @param engine the engine whose containers join the networks; empty if tasks are not containers
     */
    public NodeNetworks(Settings settings, CommandRunner commands, Optional<DockerNetworks> engine) {
        this.settings = settings;
        this.engine = engine;
        this.bridges = engine.map(EngineBridges::new);
        this.readiness = new NetworkReadiness(settings, commands, engine);
        this.kernel = new KernelConfigurator(commands, settings, this::onContainersChanged);
        this.watcher = new KernelWatcher(commands, () -> {
            onContainersChanged();
            kernelListener.run();
        });
        this.deadNodeFlows = engine.map(local -> new DeadNodeFlows(commands, local::processesByAddress));
        this.monitor = engine.map(local -> new NetworkMonitor(commands, settings.device(), local::bridges));
    }

    /**
     * Returns the membership to report to the cluster: the public key and ranges, or the reason why the node cannot
     * participate. May call the engine.
     */
    public NetworkMembership membership() throws InterruptedException {
        return readiness.membership(applied.map(KernelConfigurator.Applied::conflictingRoutes).orElse(List.of()),
                bridges.map(EngineBridges::outdated).orElse(List.of()), localMtu()).toBuilder()
                .setWantsLowerNumber(wantsLowerNumber).build();
    }

    private Optional<Integer> localMtu() {
        return applied.map(KernelConfigurator.Applied::localMtu);
    }

    /**
     * Starts checking for {@link #conditions}. Does not wait for a network, because every container needs the engine's
     * firewall rules. Idempotent.
     */
    public synchronized void startMonitoring() {
        if (!stopped && monitorLoop.isEmpty() && monitor.isPresent()) {
            monitorLoop = Optional.of(ReconcileLoop.start("network-monitor", NetworkMonitor.CHECK_INTERVAL,
                    () -> checkHost(System.nanoTime())));
        }
    }

    void checkHost(long nowNanos) throws InterruptedException {
        List<String> deadPeers =
                monitor.orElseThrow().check(applied, received.map(NetworkTable::readyNodes).orElse(List.of()),
                        nowNanos);
        if (!deadPeers.isEmpty()) {
            kernel.resetPeers(deadPeers);
            onContainersChanged();
        }
    }

    /** Returns the failure that keeps the kernel from being set up or repaired. Does not block. */
    public Optional<String> lastingError() {
        return loops.flatMap(running -> running.kernel.lastingError());
    }

    /** Returns the host's network faults. Does not block. */
    public List<HostCondition> conditions() {
        return monitor.map(NetworkMonitor::conditions).orElse(List.of());
    }

    /** Waits until the membership may have changed, at most for the timeout. */
    public void awaitMembershipChange(Duration timeout) throws InterruptedException {
        boolean _ = changeSignal.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
        changeSignal.drainPermits();
    }

    /**
     * Sets the desired table. The future completes when the kernel has been updated, or immediately if this node does
     * not participate in networks. Does not block.
     */
    public synchronized CompletableFuture<Void> apply(NetworkTable desired) {
        received = Optional.of(desired);
        if (stopped || !DataPath.includesNode(desired, settings.nodeId())) {
            return CompletableFuture.completedFuture(null);
        }
        if (table.filter(desired::isEquivalentTo).isPresent()
                && applied.filter(state -> desired.isEquivalentTo(state.table())).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        boolean sameNetworks = table.filter(current -> current.mesh().getNetworksList()
                .equals(desired.mesh().getNetworksList())
                && hasSameNumber(current, desired)).isPresent();
        table = Optional.of(desired);
        Loops running = loops.orElseGet(this::startLoops);
        loops = Optional.of(running);
        CompletableFuture<Void> done = running.kernel.nextPass();
        if (!sameNetworks) {
            var _ = done.thenRun(running.engine::trigger);
        }
        CompletableFuture<Void> previousSignal = tableUpdated;
        tableUpdated = new CompletableFuture<>();
        previousSignal.complete(null);
        return done;
    }

    private Loops startLoops() {
        watcher.start();
        return new Loops(ReconcileLoop.start("networks", this::kernelResyncInterval, this::reconcileKernel),
                ReconcileLoop.start("networks-of-engine", ENGINE_RESYNC_INTERVAL, this::reconcileEngine));
    }

    private Duration kernelResyncInterval() {
        return watcher.isWatching() ? KERNEL_RESYNC_INTERVAL : UNWATCHED_RESYNC_INTERVAL;
    }

    /** Sets the listener for changes that may have removed the agent's other rules too. It must not block. */
    public void onKernelChanged(Runnable listener) {
        kernelListener = listener;
    }

    /** Ends the containers' connections to tasks that these routes have replaced, once their node is dead. */
    public synchronized void watchDeadNodes(RouteTable routes) {
        if (loops.isPresent()) {
            deadNodeFlows.ifPresent(flows -> flows.applyRoutes(routes));
        }
    }

    private void reconcileKernel() throws IOException, InterruptedException {
        readiness.requireLock();
        NetworkTable desired = table.orElseThrow();
        boolean fullReconcile = needsFullReconcile.getAndSet(false);
        Optional<KernelConfigurator.Applied> fastResult =
                fullReconcile ? Optional.empty() : kernel.updateVirtualIps(desired, kernelResyncInterval());
        List<HostNetworkState.HostRoute> previous =
                applied.map(KernelConfigurator.Applied::conflictingRoutes).orElse(List.of());
        KernelConfigurator.Applied result = fastResult.isPresent() ? fastResult.get() : kernel.reconcile(desired);
        Optional<Integer> previousMtu = localMtu();
        applied = Optional.of(result);
        if (kernel.hasUnreadTable()) {
            loops.ifPresent(running -> running.kernel.trigger());
        }
        if (!localMtu().equals(previousMtu)) {
            changeSignal.release();
        }
        if (!result.conflictingRoutes().equals(previous)) {
            log.warn("Conflicting routes that capture traffic for other nodes: {}",
                    result.conflictingRoutes().isEmpty()
                            ? "none remaining"
                            : result.conflictingRoutes().stream()
                                    .map(route -> route.destination() + " (" + route.device() + ")")
                                    .collect(Collectors.joining(", ")));
            changeSignal.release();
        }
    }

    private void reconcileEngine() throws IOException, InterruptedException {
        if (applied.isPresent() && bridges.isPresent()) {
            List<String> previous = bridges.get().outdated();
            if (bridges.get().reconcile(applied.get().path(), applied.get().mtu())) {
                onContainersChanged();
            }
            boolean wants = applied.filter(state -> state.table().shutsOut(settings.nodeId())).isPresent()
                    && !bridges.get().hasPlainContainers();
            if (!bridges.get().outdated().equals(previous) || wants != wantsLowerNumber) {
                wantsLowerNumber = wants;
                changeSignal.release();
            }
        }
    }

    /** Schedules a full reconciliation of the kernel, because containers were added or removed. */
    public void onContainersChanged() {
        needsFullReconcile.set(true);
        loops.ifPresent(running -> running.kernel.trigger());
    }

    /** Schedules a reconciliation of the engine's bridges, because one was removed externally. */
    public void resyncEngine() {
        loops.ifPresent(running -> running.engine.trigger());
    }

    /**
     * Creates the network on this node if necessary, and blocks until containers can join it.
     *
     * @return the name of its Docker network
     * @throws ContainerRuntimeException with a one-line reason
     */
    public String join(String networkId, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        EngineBridges engineBridges =
                bridges.orElseThrow(() -> failure(networkId, "this node's tasks are not containers"));
        Deadline deadline = Deadline.after(timeout);
        while (true) {
            CompletableFuture<Void> changeSignal = tableUpdated;
            if (table.stream().flatMap(current -> current.mesh().getNetworksList().stream())
                    .noneMatch(network -> network.getId().equals(networkId))) {
                await(changeSignal, deadline, networkId, () -> NOT_SENT);
                continue;
            }
            Loops running = loops.orElseThrow(() -> failure(networkId, "the agent is shutting down"));
            // The bridge may have been removed since the last reconciliation, or may be waiting to be recreated once it
            // is empty.
            engineBridges.request(networkId);
            await(running.engine.nextPass(), deadline, networkId, running.engine::lastError);
            Optional<String> error =
                    applied.flatMap(state -> Optional.ofNullable(state.path().rejected().get(networkId)))
                            .or(() -> engineBridges.error(networkId));
            if (error.isPresent()) {
                throw failure(networkId, error.get());
            }
            Optional<String> name = engineBridges.find(networkId).filter(network -> isReady(networkId, network))
                    .map(EngineBridges.ExistingBridge::name);
            if (name.isPresent()) {
                return name.get();
            }
            needsFullReconcile.set(true);
            await(running.kernel.nextPass(), deadline, networkId, running.kernel::lastError);
        }
    }

    /** As {@link #join(String, Duration)}, for a task, which may arrive before the node's new mesh number. */
    public String join(NetworkAddress address, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        while (true) {
            CompletableFuture<Void> updated = tableUpdated;
            if (table.filter(current -> current.isOnNode(address, settings.nodeId())).isPresent()) {
                return join(address.getNetworkId(), deadline.remaining());
            }
            await(updated, deadline, address.getNetworkId(), () -> NOT_SENT);
        }
    }

    /** True if the kernel has been configured for the network's bridge since the bridge was created. */
    private boolean isReady(String networkId, EngineBridges.ExistingBridge network) {
        return applied.filter(current -> current.bridges().contains(DataPath.device(networkId))
                && table.filter(desired -> hasSameNumber(desired, current.table())).isPresent()
                && current.startedNanos() - network.createdNanos() >= 0).isPresent();
    }

    private boolean hasSameNumber(NetworkTable first, NetworkTable second) {
        return first.numberOf(settings.nodeId()) == second.numberOf(settings.nodeId());
    }

    private static void await(CompletableFuture<Void> future, Deadline deadline, String networkId,
            Supplier<String> error)
            throws ContainerRuntimeException, InterruptedException {
        try {
            future.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw failure(networkId, error.get().isEmpty() ? "timed out" : error.get());
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private static ContainerRuntimeException failure(String networkId, String reason) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "network " + networkId + " is not on this node: " + reason);
    }

    /** True if this node is connected to the mesh, even if an earlier agent created the interface. */
    public boolean isInMesh() throws IOException, InterruptedException {
        return applied.isPresent() || (table.isPresent() && kernel.hasMesh());
    }

    /** Returns this node's mesh address; empty until the interface exists. */
    public Optional<String> meshAddress() {
        return applied.map(state -> state.path().address());
    }

    /**
     * Returns the name servers for containers in networks: this node's, and a fallback address for other nodes' while
     * this agent is down. Empty until the mesh exists.
     */
    public List<String> nameServers() {
        return applied.map(state -> List.of(state.path().address(), state.path().fallbackDnsAddress()))
                .orElse(List.of());
    }

    /**
     * Removes all network configuration from the host, once no task is left. A no-op if the host never had a network.
     */
    public void leave() throws InterruptedException {
        stop();
        try {
            if (readiness.findProblem().isPresent()) {
                return;
            }
            kernel.clear();
            Files.deleteIfExists(settings.keyFile());
            readiness.removeLock();
            if (bridges.isPresent()) {
                bridges.get().removeAll();
            }
        } catch (IOException e) {
            log.warn("Network cleanup incomplete on this host: {}", e.getMessage());
            log.debug("Network cleanup failed", e);
        }
    }

    private synchronized void stop() {
        stopped = true;
        watcher.close();
        monitorLoop.ifPresent(ReconcileLoop::close);
        deadNodeFlows.ifPresent(DeadNodeFlows::close);
        loops.ifPresent(running -> {
            running.engine.close();
            running.kernel.close();
        });
        loops = Optional.empty();
        applied = Optional.empty();
        table = Optional.empty();
    }

    /** Redirects to other nodes the DNS queries of containers that lack a second name server. Follows {@link #close}. */
    public void failOverDns() {
        try {
            kernel.failOverDns();
        } catch (IOException e) {
            log.debug("DNS failover failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Leaves the configuration in place. */
    @Override
    public void close() {
        stop();
        engine.ifPresent(DockerNetworks::close);
        try {
            readiness.close();
        } catch (IOException e) {
            log.debug("Network shutdown failed", e);
        }
    }
}
