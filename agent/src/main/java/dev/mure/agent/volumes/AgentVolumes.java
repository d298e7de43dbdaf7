package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FreeSpace;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.ShellScripts;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.traffic.tunnel.TunnelServer;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.node.Deadline;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.FindVolumes;
import dev.mure.v1.ListSnapshots;
import dev.mure.v1.SnapshotsListed;
import dev.mure.v1.VolumeMeasured;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSource;
import dev.mure.v1.VolumeStreamRequest;
import dev.mure.v1.VolumeSupport;
import dev.mure.v1.VolumesFound;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point for volume orders, queries and streams. The components behind it are created with the first order, so
 * that a node that never had one runs none of them.
 */
public final class AgentVolumes implements TunnelServer.VolumeAcceptor, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AgentVolumes.class);

    static final String NO_ORDER = "it has no order to serve this volume to this node";
    /** Read here, because {@link VolumeReader} is first used long after the agent has started. */
    static final String DELETE_SUSPECTS = ShellScripts.read(AgentVolumes.class, "delete-suspects.sh");

    private static final ExponentialBackoff RESUME_BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(100), Duration.ofSeconds(5));

    private final NodeScope scope;
    private final ContainerRuntime runtime;
    private final Path directory;
    private final Dialer dialer;
    private final Consumer<VolumeResult> results;
    private final VolumeSettings settings;
    private final InstalledTool rsync;
    private final InstalledTool restic;
    private volatile Optional<Components> components = Optional.empty();
    private volatile Optional<Thread> resumer = Optional.empty();

    /** Opens streams to the nodes that serve volumes. */
    @FunctionalInterface
    public interface Dialer {
        CompletableFuture<TunnelStream> connect(VolumeSource source, VolumeStreamRequest request);
    }

    private record Components(VolumeDirectories volumes, BackupStore backups, VolumeServer server,
            VolumeOrderRunner runner) {}

    /**
     * @param stateDirectory the agent's private directory
     * @param results receives the result of each order; must not block
     */
    public AgentVolumes(NodeScope scope, ContainerRuntime runtime, Path stateDirectory, Dialer dialer,
            Consumer<VolumeResult> results) {
        this(scope, runtime, stateDirectory, dialer, results, VolumeSettings.defaults());
    }

    AgentVolumes(NodeScope scope, ContainerRuntime runtime, Path stateDirectory, Dialer dialer,
            Consumer<VolumeResult> results, VolumeSettings settings) {
        this.scope = scope;
        this.runtime = runtime;
        this.directory = stateDirectory.toAbsolutePath().resolve("volumes");
        this.dialer = dialer;
        this.results = results;
        this.settings = settings;
        rsync = InstalledTool.rsync(settings.searchPath());
        restic = InstalledTool.restic(settings.searchPath());
    }

    /** Starts resuming the containers that were left paused when an agent was killed together with its guard. */
    public void start() throws IOException {
        if (wasUsed()) {
            VolumeDirectories volumes = components().volumes();
            List<Path> records = volumes.recordedPauses();
            resumer = Optional.of(Thread.ofVirtual().name("volume-resume").start(() -> resume(volumes, records)));
        }
    }

    private static void resume(VolumeDirectories volumes, List<Path> records) {
        try {
            for (int failures = 0; !tryToResume(volumes, records); failures++) {
                Thread.sleep(RESUME_BACKOFF.delay(failures));
            }
        } catch (InterruptedException e) {
            log.debug("Stopped resuming paused containers");
        }
    }

    private static boolean tryToResume(VolumeDirectories volumes, List<Path> records) throws InterruptedException {
        try {
            for (Path record : records.stream().filter(Files::exists).toList()) {
                for (String container : Files.readAllLines(record)) {
                    volumes.host().resume(container);
                }
                Files.delete(record);
            }
            return true;
        } catch (IOException | ContainerRuntimeException e) {
            log.debug("Cannot resume paused containers yet", e);
            return false;
        }
    }

    private boolean wasUsed() {
        return runtime.volumeHost().isPresent() && Files.isDirectory(directory);
    }

    /** Describes what this node can do. Cheap enough for every heartbeat: versions count only after the first order. */
    public VolumeSupport support() {
        String problem = engineProblem();
        if (!problem.isEmpty()) {
            return VolumeSupport.newBuilder().setProblem(problem).build();
        }
        boolean used = components.isPresent();
        return VolumeSupport.newBuilder().setProblem(rsync.problem(used)).setRestic(restic.problem(used).isEmpty())
                .setContainerRoot(runtime.volumeHost().orElseThrow().containerRoot()).build();
    }

    private String engineProblem() {
        return runtime.volumeHost().map(VolumeHost::problem)
                .orElse("its tasks are plain processes, which have no volumes: run the agent with --runtime docker");
    }

    /** Fails unless the agent can read and write volumes. */
    void requireEngine() throws VolumeException {
        String problem = engineProblem();
        if (problem.equals(VolumeHost.NOT_DESCRIBED)) {
            throw VolumeException.retryable(problem);
        }
        require(problem);
    }

    void requireRsync() throws VolumeException {
        requireEngine();
        require(rsync.problem());
    }

    void requireRestic() throws VolumeException {
        require(restic.problem());
    }

    private static void require(String problem) throws VolumeException {
        if (!problem.isEmpty()) {
            throw VolumeException.permanent(problem);
        }
    }

    /** Replaces the node's orders. Does not block. */
    public void apply(VolumeOrders orders) {
        if (runtime.volumeHost().isEmpty()) {
            for (VolumeOrder order : orders.getOrdersList()) {
                results.accept(VolumeResult.newBuilder().setOrderId(order.getId()).setError(engineProblem()).build());
            }
        } else if (components.isPresent() || orders.getOrdersCount() > 0 || wasUsed()) {
            components().server().apply(orders.getOrdersList());
            components().runner().apply(orders);
        }
    }

    public void onSessionEnded() {
        if (components.isPresent()) {
            components.get().server().onSessionEnded();
        }
    }

    @Override
    public Optional<String> accept(String nodeId, VolumeStreamRequest request, TunnelStream stream) {
        return components.isPresent()
                ? components.get().server().accept(nodeId, request, stream)
                : Optional.of(NO_ORDER);
    }

    /** Responds to a query about volumes within the timeout. */
    public AgentResponse respond(AgentQuery query, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        AgentResponse.Builder response = AgentResponse.newBuilder().setId(query.getId());
        try {
            requireEngine();
            if (query.hasMeasureVolume()) {
                response.setVolumeMeasured(measure(query.getMeasureVolume().getVolume(), timeout));
            } else if (query.hasListSnapshots()) {
                requireRestic();
                ListSnapshots list = query.getListSnapshots();
                ResticCatalog.Listing listing = components().backups().restic(list.getVolume(), list.getRepository())
                        .catalog().listWithSuccessors(timeout);
                response.setSnapshotsListed(SnapshotsListed.newBuilder().addAllSnapshots(listing.snapshots())
                        .setTimedOut(listing.failedWith(VolumeException.Kind.SLOW))
                        .setWrongPassword(listing.failedWith(VolumeException.Kind.WRONG_PASSWORD))
                        .setFailedSuccessor(listing.failedSuccessor()));
                listing.failure().ifPresent(failure -> response.setError(failure.reason()));
            } else {
                response.setTransferProgress(
                        components().runner().progress(query.getDescribeTransfer().getOperationId()));
            }
        } catch (IOException e) {
            response.setError(VolumeException.of(e).reason());
        }
        return response.build();
    }

    /** Describes the requested volumes that this node has. Works also where volumes cannot be moved. */
    public VolumesFound find(FindVolumes request, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return runtime.volumeHost().isEmpty()
                ? VolumesFound.getDefaultInstance()
                : new VolumeFinder(runtime.volumeHost().get(), scope.nodeId()).find(request, timeout);
    }

    private VolumeMeasured measure(String volume, Duration timeout)
            throws IOException, ContainerRuntimeException, InterruptedException {
        VolumeOrderRunner.requireValidName(volume);
        Deadline deadline = Deadline.after(timeout);
        VolumeDirectories volumes = components().volumes();
        Optional<Path> data = volumes.find(volume);
        VolumeMeasured.Builder measured = VolumeMeasured.newBuilder();
        if (data.isPresent()) {
            measured = TreeSize.until(data.get(), deadline);
        }
        if (measured.getPartial()) {
            throw VolumeException.retryable("volume " + volume + " has too many files to measure in time");
        }
        return measured.setFreeBytes(settings.spaceBeyond(volumes.host().directory(), FreeSpace.RESERVE_BYTES)).build();
    }

    private synchronized Components components() {
        if (components.isEmpty()) {
            VolumeDirectories volumes =
                    new VolumeDirectories(runtime.volumeHost().orElseThrow(), scope.nodeId(), directory);
            BackupStore backups = new BackupStore(volumes, scope.clusterId(), settings);
            BeforeCommand before = new BeforeCommand(runtime, volumes, settings.beforeTimeout());
            components = Optional.of(
                    new Components(volumes, backups,
                            new VolumeServer(volumes, backups, before, settings, this::requireRsync),
                            new VolumeOrderRunner(this, volumes, backups, dialer, settings, results)));
        }
        return components.get();
    }

    /** Deletes the mirrors and placeholders after the node has left its cluster. Repositories stay. */
    public void leave() throws InterruptedException {
        if (components.isPresent()) {
            apply(VolumeOrders.getDefaultInstance());
            boolean _ = components.get().runner().cleanUp(true);
        }
    }

    @Override
    public void close() {
        resumer.ifPresent(Thread::interrupt);
        if (components.isPresent()) {
            components.get().server().apply(List.of());
            components.get().runner().close();
        }
    }
}
