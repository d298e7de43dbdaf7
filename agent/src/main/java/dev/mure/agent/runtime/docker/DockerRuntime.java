package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.runtime.AttachedRun;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.docker.engine.ContainerStats;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.EngineVersion;
import dev.mure.agent.runtime.docker.images.DockerImageLoader;
import dev.mure.agent.runtime.docker.images.DockerImages;
import dev.mure.agent.runtime.docker.images.ImageDigests;
import dev.mure.agent.runtime.docker.images.ImageInspector;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.RegistryAccess;
import dev.mure.agent.runtime.docker.images.SharedPulls;
import dev.mure.agent.runtime.images.ImageLoader;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImageFound;
import dev.mure.v1.PortConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs containers on a Docker Engine, which other nodes, other clusters and users may share. This node's containers are
 * identified by their {@link ContainerLabels}.
 */
public final class DockerRuntime implements ContainerRuntime {

    private static final Logger log = LoggerFactory.getLogger(DockerRuntime.class);

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(60);
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final String address;
    private final EngineConnection engine;
    private final DockerLogins logins;
    private final PulledImages pulled;
    private final ImageDigests digests;
    private final ImageInspector imageInspector;
    private final EngineContainers containers;
    private final ContainerEvents events;
    private final ContainerInspector containerInspector;
    private final ContainerExitWatcher exits;
    private final ContainerSignals signals;
    private final HealthWatcher health;
    private volatile Instant checksCountFrom = Instant.MIN;
    private final DockerVolumeHost volumes;
    private final VolumeWatcher volumeWatcher;
    private final DockerFiles files;
    private final Optional<Supplier<Path>> nodeSocket;
    private final AtomicBoolean swarmWarningLogged = new AtomicBoolean();

    /** Creates a runtime without registry credentials and without support for secrets and configs. */
    DockerRuntime(String address) {
        this(address, DockerFiles.NONE);
    }

    DockerRuntime(String address, DockerFiles files) {
        this(address, DockerLogins.NONE, files, PulledImages.inMemory());
    }

    /**
     * Does not connect yet.
     *
     * @param address the engine's address: {@code unix:///path} or {@code tcp://host:port}
     * @param logins registry credentials for services that have none of their own
     * @param files provides secrets and configs to containers
     * @param pulled the file that records the pulled images
     * @param nodeSocket the socket to substitute in containers that mount the engine's socket; empty for no
     *     substitution
     */
    public DockerRuntime(String address, DockerLogins logins, DockerFiles files, Path pulled,
            Optional<Supplier<Path>> nodeSocket) throws IOException {
        this(address, logins, files, PulledImages.open(pulled), nodeSocket, SharedPulls.RetryPolicy.DEFAULT);
    }

    DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled) {
        this(address, logins, files, pulled, Optional.empty(), SharedPulls.RetryPolicy.DEFAULT);
    }

    /** Creates a runtime with custom registry timeouts, for tests. */
    DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled,
            SharedPulls.RetryPolicy pullTimeouts) {
        this(address, logins, files, pulled, Optional.empty(), pullTimeouts);
    }

    private DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled,
            Optional<Supplier<Path>> nodeSocket, SharedPulls.RetryPolicy pullTimeouts) {
        this.address = address;
        this.nodeSocket = nodeSocket;
        this.files = files;
        this.pulled = pulled;
        this.engine = new EngineConnection(address);
        this.logins = logins;
        this.digests = new ImageDigests(engine);
        this.imageInspector = new ImageInspector(engine, digests, pulled);
        this.containers = new EngineContainers(engine, logins, pulled, digests, files, pullTimeouts);
        this.volumes = new DockerVolumeHost(engine, address);
        this.volumeWatcher = new VolumeWatcher(engine);
        this.events = new ContainerEvents(engine);
        this.containerInspector =
                new ContainerInspector(engine, containers, sharesFileSystem(), this::countsFailedCheck);
        this.exits = new ContainerExitWatcher(engine, events, containerInspector);
        this.signals = new ContainerSignals(engine, events, containerInspector);
        this.health = new HealthWatcher(engine, events,
                container -> containerInspector.inspect(container).orElseThrow(() -> noSuchContainer(container)));
    }

    @Override
    public RuntimeDescription describe() throws ContainerRuntimeException, InterruptedException {
        try {
            EngineVersion version = engine.query(QUERY_TIMEOUT).version();
            if (EngineSocket.isMure(version)) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, address
                        + " is Mure itself, not a container engine: name the engine's socket with --docker-host");
            }
            DaemonInfo info = engine.query(QUERY_TIMEOUT).info();
            volumes.onDescribed(info);
            if (info.isInDockerSwarm() && !swarmWarningLogged.getAndSet(true)) {
                log.warn(
                        "The engine is also in a Docker swarm, whose services keep running alongside Mure's."
                                + " Migrate them with 'mure import', then leave that swarm: docker --host {} swarm leave"
                                + " --force",
                        address);
            }
            return new RuntimeDescription("docker", version.version(),
                    files.restrict(
                            EngineCapabilities.of(info, engine.call("version", QUERY_TIMEOUT, _ -> engine.version())),
                            info),
                    dataDirectories(info), info.isRootless(), EngineCapabilities.resources(info),
                    info.swarmNodeId(), EngineCapabilities.labels(info),
                    EngineCapabilities.devices(info).setPartial(!sharesFileSystem()).build());
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    @Override
    public void ping() throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("ping", QUERY_TIMEOUT, docker -> docker.pingCmd().exec());
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /**
     * Returns the engine's data directories that are visible here. An engine reached over TCP may be on another host,
     * and one at a socket may be outside the container in which the agent runs.
     */
    private List<Path> dataDirectories(DaemonInfo info) {
        return address.startsWith("unix:") ? EngineDataDirectories.directories(info) : List.of();
    }

    @Override
    public boolean sharesFileSystem() {
        return address.startsWith("unix:");
    }

    @Override
    public void pullIfMissing(ImageName image, String platform, Optional<StoredLogin> login)
            throws ContainerRuntimeException, InterruptedException {
        try {
            containers.pullIfMissing(image, platform, login);
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    @Override
    public ImageStore images() {
        return new DockerImages(engine, digests, pulled);
    }

    @Override
    public Optional<ImageLoader> imageLoader() {
        return Optional.of(new DockerImageLoader(engine,
                info -> sharesFileSystem() ? EngineDataDirectories.imageDirectory(info) : Optional.empty()));
    }

    @Override
    public Optional<VolumeHost> volumeHost() {
        return Optional.of(volumes);
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> running, Duration timeout) throws InterruptedException {
        return ContainerStats.read(engine, running, timeout);
    }

    @Override
    public TaskAccess access() {
        return new DockerTaskAccess(engine, address);
    }

    @Override
    public List<ExistingContainer> listContainers(NodeScope scope)
            throws ContainerRuntimeException, InterruptedException {
        List<ExistingContainer> existing = containerInspector.list(ContainerLabels.forNode(scope));
        files.sweep(existing);
        return existing;
    }

    @Override
    public List<NeighbourContainer> listNeighbours(NodeScope local)
            throws ContainerRuntimeException, InterruptedException {
        return containers.listNeighbours(local);
    }

    @Override
    public void removeNeighbour(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        containers.stopWithOwnGracePeriod(container.container().id());
        remove(container.container());
    }

    @Override
    public List<String> listVolumes() throws ContainerRuntimeException, InterruptedException {
        return new EngineVolumes(engine).listNamed();
    }

    @Override
    public Optional<List<String>> knownVolumes() {
        return volumeWatcher.names();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId)
            throws ContainerRuntimeException, InterruptedException {
        return containerInspector.find(ContainerLabels.forTask(scope, taskId));
    }

    @Override
    public boolean isProcessOf(ContainerRef container, long pid) {
        return ContainerProcesses.belongsTo(container, pid);
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<CodedError> onRegistryProblem)
            throws ContainerRuntimeException, InterruptedException {
        files.write(request.taskId(), request.files());
        try {
            ExistingContainer created = containers.prepare(scope, nodeSocket
                    .map(socket -> request.withSpec(EngineSocket.replaceMounts(request.spec(), socket)))
                    .orElse(request), onRegistryProblem);
            return request.spec().getMountsCount() == 0 ? created : withImageVolumes(created);
        } catch (EngineApiException e) {
            if (e.status() == CONFLICT) {
                // Created by an earlier call whose response was lost.
                return find(scope, request.taskId()).orElseThrow(() -> EngineErrors.infrastructure(e));
            }
            throw new ContainerRuntimeException(EngineErrors.classifyCreate(e.status(), e.reason()), e.reason(), e);
        }
    }

    /** The classes of a task's mounts may depend on these, and decide whether it starts beside its predecessor. */
    private ExistingContainer withImageVolumes(ExistingContainer created)
            throws ContainerRuntimeException, InterruptedException {
        return new ExistingContainer(created.container(), created.state(), created.health(), created.imageDigest(),
                created.ports(), containerInspector.inspectRaw(created.container())
                        .map(ContainerInspection::imageVolumes).orElse(List.of()));
    }

    @Override
    public ImageFound resolveDigest(String image, Optional<StoredLogin> login, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return digests.resolveDigest(RegistryAccess.of(ImageName.parse(image), login, logins), timeout);
    }

    @Override
    public Optional<ImageDetails> describeImage(String image, Optional<StoredLogin> login, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return imageInspector.describe(RegistryAccess.of(ImageName.parse(image), login, logins), timeout);
    }

    @Override
    public Optional<ImageDetails> describeImageOf(ContainerRef container, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return imageInspector.describeImageOf(container.id(), timeout);
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> local, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        files.write(container.taskId(), local);
        containers.start(container, attachments);
        return containerInspector.inspect(container).map(current -> current.toExistingContainer(container))
                .orElseGet(() -> new ExistingContainer(container, new ContainerState.Absent()));
    }

    @Override
    public ExistingContainer startAttached(ContainerRef container, List<TaskFile> local, NetworkAttachments attachments,
            AttachedRun run) throws ContainerRuntimeException, InterruptedException {
        DockerExec connection = DockerExec.attach(engine, address, container.id(), run.command());
        ExistingContainer started;
        try {
            started = start(container, local, attachments);
        } catch (ContainerRuntimeException | InterruptedException | RuntimeException e) {
            connection.close();
            throw e;
        }
        if (started.state() instanceof ContainerState.Running(long pid) && isProcessOf(container, pid)) {
            run.connect(connection, () -> !isProcessOf(container, pid));
        } else {
            run.connect(connection, () -> !(started.state() instanceof ContainerState.Running));
        }
        return started;
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        return exits.await(container);
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth lastSeen)
            throws ContainerRuntimeException, InterruptedException {
        return health.await(container, lastSeen);
    }

    @Override
    public Optional<FailedCheck> lastFailedCheck(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return health.lastFailure(container);
    }

    @Override
    public boolean awaitRestart(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        return exits.awaitRestart(container);
    }

    @Override
    public Optional<OpenConnections> openConnections(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return containerInspector.openConnections(container);
    }

    @Override
    public Optional<StopSignal> stopSignal(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        exits.onStopping(container);
        return signals.stopSignal(container);
    }

    @Override
    public void kill(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        exits.onStopping(container);
        signals.kill(container);
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        List<String> takenOver = new TakenOverVolumes(engine).of(container);
        containers.remove(container.id());
        new TakenOverVolumes(engine).removeUnused(takenOver);
        exits.onRemoved(container);
        volumes.onRemoved(container.id());
        files.delete(container.taskId());
    }

    @Override
    public void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("delete volume " + name, OPERATION_TIMEOUT, docker -> docker.removeVolumeCmd(name).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.stream("logs " + container.id(), Method.GET,
                    "/containers/" + container.id() + "/logs?stdout=1&stderr=1&tail=" + lines,
                    response -> LogFrameDecoder.lines(response.getBody()));
        } catch (EngineApiException e) {
            throw e.status() == NOT_FOUND ? EngineErrors.noSuchContainer(e) : EngineErrors.infrastructure(e);
        }
    }

    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException, InterruptedException {
        return containerInspector.endpoint(container, protocol, port);
    }

    @Override
    public void countFailedChecksFrom(Instant time) {
        checksCountFrom = time;
    }

    @Override
    public boolean countsFailedCheck(Instant began) {
        return !began.isBefore(checksCountFrom);
    }

    @Override
    public void close() {
        events.close();
        volumeWatcher.close();
        engine.close();
        files.close();
    }

    private static ContainerRuntimeException noSuchContainer(ContainerRef container) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                "No such container: " + container.id());
    }
}
