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

/** This node's part in networks. All that it makes stays when it is closed, and the next one takes it over. */
public final class NodeNetworks implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(NodeNetworks.class);

    /** A reload of the firewall wipes what was made; so long it may be gone. */
    private static final Duration PERIOD = Duration.ofSeconds(5);
    private static final Duration ENGINE_PERIOD = Duration.ofSeconds(15);

    /**
     * What differs between nodes.
     *
     * @param keyFile
     *            for the private key, in a directory of the agent's own
     * @param port
     *            to which others send, over UDP; asked when there is a network
     * @param device
     *            name of the interface to other nodes
     */
    public record Settings(String nodeId, Path keyFile, IntSupplier port, String device) {

        public Settings(String nodeId, Path keyFile, IntSupplier port) {
            this(nodeId, keyFile, port, MESH_INTERFACE);
        }
    }

    /** Of what is made for a network: its id. */
    public static final String LABEL = "mure.network";

    /** Leads to other nodes. */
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
    /** Others should know of something soon. */
    private final Semaphore news = new Semaphore(0);
    private boolean ended;

    /** What goes on from the first network on. An engine that is slow must not hold up the kernel's part, for which stops of tasks wait. */
    private record Work(ReconcileLoop kernel, ReconcileLoop engine) {}

    /**
     * Changes nothing yet.
     *
     * @param engine
     *            whose containers join; empty if tasks are no containers
     */
    public NodeNetworks(Settings settings, CommandRunner commands, Optional<DockerNetworks> engine) {
        this.settings = settings;
        this.engine = engine;
        this.bridges = engine.map(EngineBridges::new);
        this.admission = new NetworkReadiness(settings, commands, engine);
        this.kernel = new KernelConfigurator(commands, settings);
    }

    /** What the cluster is told of it: key and ranges, or why it can't take part. May ask the engine. */
    public NetworkMembership membership() throws InterruptedException {
        return admission.membership(made.map(KernelConfigurator.Made::detours).orElse(List.of()),
                bridges.map(EngineBridges::outdated).orElse(List.of()));
    }

    /** Waits until there is something new to tell the cluster, for so long at most. */
    public void awaitNews(Duration limit) throws InterruptedException {
        boolean _ = news.tryAcquire(limit.toMillis(), TimeUnit.MILLISECONDS);
        news.drainPermits();
    }

    /** Goes by this table from now on; done when the kernel does, at once where this node has no part in networks. Does not block. */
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

    /** Containers came or went: looks soon whether something has to be done for them. */
    public void changed() {
        changed.set(true);
        work.ifPresent(running -> running.kernel.soon());
    }

    /** Somebody took a network away from the engine: looks soon which. */
    public void lookAtEngine() {
        work.ifPresent(running -> running.engine.soon());
    }

    /**
     * Makes the network on this node if it is not there. Blocks until containers can join it.
     *
     * @return the name of its Docker network
     * @throws ContainerRuntimeException
     *             with one line that says what is in the way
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
            // It may have been removed since the last look, or wait for a moment in which nothing is in it.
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

    /** Whether the kernel has been told what to do with its interface. */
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

    /** Whether this node reaches the others in the mesh, also if that was made by an agent before this one. */
    public boolean isInMesh() throws IOException, InterruptedException {
        return made.isPresent() || (table.isPresent() && kernel.hasMesh());
    }

    /** Of this node in the mesh; empty until the interface is there. */
    public Optional<String> meshAddress() {
        return made.map(ready -> ready.path().address());
    }

    /** For containers in networks: this node's and, for when its agent is away, that of others. None until the mesh is there. */
    public List<String> nameServers() {
        return made.map(ready -> List.of(ready.path().address(), ready.path().second())).orElse(List.of());
    }

    /** Takes all of it off the machine, when no task is left. Where there was never a network nothing changes. */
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

    /** Leaves everything as it is, but that containers which ask this node for names ask another one. */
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
