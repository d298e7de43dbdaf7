package dev.mure.agent.network;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.node.Deadline;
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

    /** Bounds how long the rules stay missing after a firewall reload has flushed them. */
    private static final Duration PERIOD = Duration.ofSeconds(5);
    private static final Duration ENGINE_PERIOD = Duration.ofSeconds(15);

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
    public static final String LABEL = "mure.network";

    /** The WireGuard interface to the other nodes. */
    public static final String MESH_INTERFACE = "mure-wg";

    private final Settings settings;
    private final Optional<DockerNetworks> engine;
    private final Optional<EngineBridges> bridges;
    private final NetworkReadiness admission;
    private final KernelConfigurator kernel;
    private volatile Optional<Work> work = Optional.empty();
    private volatile Optional<NetworkTable> table = Optional.empty();
    private volatile Optional<KernelConfigurator.Made> made = Optional.empty();
    private volatile CompletableFuture<Void> followed = new CompletableFuture<>();

    private final AtomicBoolean changed = new AtomicBoolean();
    /** Signals that the membership has changed and should be reported soon. */
    private final Semaphore news = new Semaphore(0);
    private boolean ended;

    /**
     * The reconcile loops, which start with the first network. They are separate so that a slow engine does not delay
     * the kernel updates for which task stops wait.
     */
    private record Work(ReconcileLoop kernel, ReconcileLoop engine) {}

    /**
     * Changes nothing on the host yet.
     *
     * @param engine the engine whose containers join the networks; empty if tasks are not containers
     */
    public NodeNetworks(Settings settings, CommandRunner commands, Optional<DockerNetworks> engine) {
        this.settings = settings;
        this.engine = engine;
        this.bridges = engine.map(EngineBridges::new);
        this.admission = new NetworkReadiness(settings, commands, engine);
        this.kernel = new KernelConfigurator(commands, settings);
    }

    /**
     * Returns the membership to report to the cluster: the public key and ranges, or the reason why the node cannot
     * participate. May call the engine.
     */
    public NetworkMembership membership() throws InterruptedException {
        return admission.membership(made.map(KernelConfigurator.Made::detours).orElse(List.of()),
                bridges.map(EngineBridges::outdated).orElse(List.of()));
    }

    /** Waits until the membership may have changed, at most for the timeout. */
    public void awaitNews(Duration limit) throws InterruptedException {
        boolean _ = news.tryAcquire(limit.toMillis(), TimeUnit.MILLISECONDS);
        news.drainPermits();
    }

    /**
     * Sets the desired table. The future completes when the kernel has been updated, or immediately if this node does
     * not participate in networks. Does not block.
     */
    public synchronized CompletableFuture<Void> follow(NetworkTable wanted) {
        if (ended || !DataPath.concerns(wanted, settings.nodeId())) {
            return CompletableFuture.completedFuture(null);
        }
        if (table.filter(wanted::saysTheSame).isPresent()
                && made.filter(ready -> wanted.saysTheSame(ready.table())).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        boolean sameNetworks = table.filter(known -> known.mesh().getNetworksList()
                .equals(wanted.mesh().getNetworksList())).isPresent();
        table = Optional.of(wanted);
        Work running = work.orElseGet(() -> new Work(ReconcileLoop.start("networks", PERIOD, this::makeKernel),
                ReconcileLoop.start("networks-of-engine", ENGINE_PERIOD, this::makeEngine)));
        work = Optional.of(running);
        CompletableFuture<Void> done = running.kernel.next();
        if (!sameNetworks) {
            var _ = done.thenRun(running.engine::soon);
        }
        CompletableFuture<Void> waiting = followed;
        followed = new CompletableFuture<>();
        waiting.complete(null);
        return done;
    }

    private void makeKernel() throws IOException, InterruptedException {
        admission.require();
        NetworkTable wanted = table.orElseThrow();
        boolean look = changed.getAndSet(false);
        Optional<KernelConfigurator.Made> quick = look ? Optional.empty() : kernel.makeQuickly(wanted);
        List<HostNetworkState.Way> before = made.map(KernelConfigurator.Made::detours).orElse(List.of());
        KernelConfigurator.Made now = quick.isPresent() ? quick.get() : kernel.make(wanted);
        made = Optional.of(now);
        if (!now.detours().equals(before)) {
            log.warn("Routes of others that take what is meant for other nodes: {}", now.detours().isEmpty()
                    ? "none any more"
                    : now.detours().stream().map(way -> way.to() + " (" + way.device() + ")")
                            .collect(Collectors.joining(", ")));
            news.release();
        }
    }

    private void makeEngine() throws IOException, InterruptedException {
        if (made.isPresent() && bridges.isPresent()) {
            List<String> before = bridges.get().outdated();
            if (bridges.get().make(made.get().path(), made.get().mtu())) {
                changed();
            }
            if (!bridges.get().outdated().equals(before)) {
                news.release();
            }
        }
    }

    /** Schedules a full reconciliation of the kernel, because containers were added or removed. */
    public void changed() {
        changed.set(true);
        work.ifPresent(running -> running.kernel.soon());
    }

    /** Schedules a reconciliation of the engine's bridges, because one was removed externally. */
    public void lookAtEngine() {
        work.ifPresent(running -> running.engine.soon());
    }

    /**
     * Creates the network on this node if necessary, and blocks until containers can join it.
     *
     * @return the name of its Docker network
     * @throws ContainerRuntimeException with a one-line reason
     */
    public String join(String networkId, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        EngineBridges own = bridges.orElseThrow(() -> failure(networkId, "tasks of this node are no containers"));
        Deadline end = Deadline.in(timeout);
        while (true) {
            CompletableFuture<Void> news = followed;
            if (table.stream().flatMap(known -> known.mesh().getNetworksList().stream())
                    .noneMatch(network -> network.getId().equals(networkId))) {
                await(news, end, networkId, () -> "the managers have not told this node of it");
                continue;
            }
            Work running = work.orElseThrow(() -> failure(networkId, "the agent ends"));
            // The bridge may have been removed since the last reconciliation, or may be waiting to be recreated once it
            // is empty.
            own.ask(networkId);
            await(running.engine.next(), end, networkId, running.engine::trouble);
            Optional<String> trouble =
                    made.flatMap(ready -> Optional.ofNullable(ready.path().refused().get(networkId)))
                            .or(() -> own.trouble(networkId));
            if (trouble.isPresent()) {
                throw failure(networkId, trouble.get());
            }
            Optional<String> name = own.present(networkId).filter(network -> isReady(networkId, network))
                    .map(EngineBridges.Present::name);
            if (name.isPresent()) {
                return name.get();
            }
            changed.set(true);
            await(running.kernel.next(), end, networkId, running.kernel::trouble);
        }
    }

    /** True if the kernel has been configured for the network's bridge since the bridge was created. */
    private boolean isReady(String networkId, EngineBridges.Present network) {
        return made.filter(known -> known.bridges().contains(DataPath.device(networkId))
                && known.begun() - network.since() >= 0).isPresent();
    }

    private static void await(CompletableFuture<Void> step, Deadline end, String networkId, Supplier<String> trouble)
            throws ContainerRuntimeException, InterruptedException {
        try {
            step.get(end.left().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw failure(networkId, trouble.get().isEmpty() ? "it takes too long" : trouble.get());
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
        return made.isPresent() || (table.isPresent() && kernel.hasMesh());
    }

    /** Returns this node's mesh address; empty until the interface exists. */
    public Optional<String> meshAddress() {
        return made.map(ready -> ready.path().address());
    }

    /**
     * Returns the name servers for containers in networks: this node's, and a fallback address for other nodes' while
     * this agent is down. Empty until the mesh exists.
     */
    public List<String> nameServers() {
        return made.map(ready -> List.of(ready.path().address(), ready.path().second())).orElse(List.of());
    }

    /**
     * Removes all network configuration from the host, once no task is left. A no-op if the host never had a network.
     */
    public void leave() throws InterruptedException {
        stop();
        try {
            if (admission.trouble().isPresent()) {
                return;
            }
            kernel.clear();
            Files.deleteIfExists(settings.keyFile());
            admission.remove();
            if (bridges.isPresent()) {
                bridges.get().clear();
            }
        } catch (IOException e) {
            log.warn("Something of the cluster's networks is left on this machine: {}", e.getMessage());
            log.debug("Not all is removed", e);
        }
    }

    private synchronized void stop() {
        ended = true;
        work.ifPresent(running -> {
            running.engine.close();
            running.kernel.close();
        });
        work = Optional.empty();
        made = Optional.empty();
        table = Optional.empty();
    }

    /** Leaves the configuration in place, except that DNS queries to this node are redirected to other nodes. */
    @Override
    public void close() {
        stop();
        engine.ifPresent(DockerNetworks::close);
        try (admission) {
            kernel.leaveNamesToOthers();
        } catch (IOException e) {
            log.debug("Not all is closed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
