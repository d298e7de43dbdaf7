package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.api.model.Version;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.docker.engine.ContainerStats;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.images.DockerImages;
import dev.mure.agent.runtime.docker.images.ImageDigests;
import dev.mure.agent.runtime.docker.images.ImageInspector;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.RegistryAccess;
import dev.mure.agent.runtime.docker.images.SharedPulls;
import dev.mure.node.LocalSubnets;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.PortConfig;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final Duration WORK_LIMIT = Duration.ofSeconds(60);
    /** Added to the grace period, to allow for the kill and the engine's own work. */
    private static final Duration STOP_EXTRA = Duration.ofSeconds(30);
    /** Bounds how long a restart goes unnoticed if its event is lost. */
    private static final Duration RESTART_LOOK = Duration.ofMinutes(5);
    /**
     * A container that was signalled within this time before its exit is assumed to have been terminated by the signal.
     */
    private static final Duration SIGNAL_WINDOW = Duration.ofMinutes(1);
    private static final int NOT_MODIFIED = 304;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final String address;
    private final EngineConnection engine;
    private final DockerLogins logins;
    private final PulledImages pulled;
    private final ImageDigests digests;
    private final ImageInspector inspector;
    private final EngineContainers containers;
    private final ContainerEvents events;
    private final HealthWatcher health;
    private final DockerFiles files;
    private final Optional<Supplier<Path>> nodeSocket;
    private final PortReadinessProbe firstListening;
    private final AtomicBoolean swarmNoted = new AtomicBoolean();
    /**
     * Ids of the containers that this agent stopped. Their exit is reported without the delay of determining its cause.
     */
    private final Set<String> stopped = ConcurrentHashMap.newKeySet();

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
        this(address, logins, files, PulledImages.open(pulled), nodeSocket, SharedPulls.Patience.USUAL);
    }

    DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled) {
        this(address, logins, files, pulled, Optional.empty(), SharedPulls.Patience.USUAL);
    }

    /** Creates a runtime with custom registry timeouts, for tests. */
    DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled,
            SharedPulls.Patience timeout) {
        this(address, logins, files, pulled, Optional.empty(), timeout);
    }

    private DockerRuntime(String address, DockerLogins logins, DockerFiles files, PulledImages pulled,
            Optional<Supplier<Path>> nodeSocket, SharedPulls.Patience timeout) {
        this.address = address;
        this.nodeSocket = nodeSocket;
        this.files = files;
        this.pulled = pulled;
        this.engine = new EngineConnection(address);
        this.firstListening = PortReadinessProbe.of(engine);
        this.logins = logins;
        this.digests = new ImageDigests(engine);
        this.inspector = new ImageInspector(engine, digests, pulled);
        this.containers = new EngineContainers(engine, logins, pulled, digests, files, timeout);
        this.events = new ContainerEvents(engine);
        this.health = new HealthWatcher(engine, events,
                container -> inspect(container).orElseThrow(() -> noSuchContainer(container)));
    }

    @Override
    public RuntimeDescription describe() throws ContainerRuntimeException, InterruptedException {
        try {
            Version version = engine.call("version", ASK_LIMIT, docker -> docker.versionCmd().exec());
            if (EngineSocket.isOfANode(version)) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, address
                        + " is Mure itself, not a container engine: name the engine's socket with --docker-host");
            }
            Info info = engine.call("info", ASK_LIMIT, docker -> docker.infoCmd().exec());
            if (EngineCapabilities.hasOwnSwarm(info) && !swarmNoted.getAndSet(true)) {
                log.warn(
                        "The engine is in a swarm of Docker's too, whose services go on beside those of Mure."
                                + " 'mure import' moves them over; then it can leave: docker --host {} swarm leave --force",
                        address);
            }
            return new RuntimeDescription("docker", Objects.requireNonNullElse(version.getVersion(), ""),
                    files.limit(EngineCapabilities.of(info, engine.call("version", ASK_LIMIT, _ -> engine.version())), info),
                    data(info), EngineCapabilities.isRootless(info), EngineCapabilities.resources(info),
                    EngineCapabilities.swarmNodeId(info), EngineCapabilities.labels(info));
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    @Override
    public void ping() throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("ping", ASK_LIMIT, docker -> docker.pingCmd().exec());
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /**
     * Returns the engine's data directories that are visible here. An engine reached over TCP may be on another host,
     * and one at a socket may be outside the container in which the agent runs.
     */
    private List<Path> data(Info info) {
        return address.startsWith("unix:") ? EngineDataDirectories.directories(info) : List.of();
    }

    @Override
    public ImageStore images() {
        return new DockerImages(engine, digests, pulled);
    }

    @Override
    public UsageSample measure(List<ContainerRef> running, Duration limit) throws InterruptedException {
        return ContainerStats.read(engine, running, limit);
    }

    @Override
    public TaskAccess access() {
        return new DockerTaskAccess(engine, address);
    }

    @Override
    public List<ExistingContainer> inventory(NodeScope scope) throws ContainerRuntimeException, InterruptedException {
        List<ExistingContainer> held = list(ContainerLabels.scope(scope));
        files.sweep(held);
        return held;
    }

    @Override
    public List<NeighbourContainer> neighbours(NodeScope own) throws ContainerRuntimeException, InterruptedException {
        return containers.ofOthers(own);
    }

    @Override
    public void clear(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        containers.stopInItsTime(container.container().id());
        remove(container.container());
    }

    @Override
    public List<String> volumes() throws ContainerRuntimeException, InterruptedException {
        return new EngineVolumes(engine).named();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId) throws ContainerRuntimeException, InterruptedException {
        return list(ContainerLabels.task(scope, taskId)).stream().findFirst();
    }

    /** Checks the process's cgroup, whose name contains the container's id with every cgroup driver. */
    @Override
    public boolean isProcessOf(ContainerRef container, long pid) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(pid), "cgroup")).contains(container.id());
        } catch (IOException e) {
            return false; // The process is gone, or on another host.
        }
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble)
            throws ContainerRuntimeException, InterruptedException {
        files.write(request.taskId(), request.files());
        try {
            return containers.make(scope, nodeSocket
                    .map(socket -> request.with(EngineSocket.replaced(request.spec(), socket)))
                    .orElse(request), registryTrouble);
        } catch (Refused e) {
            if (e.status() == CONFLICT) {
                // Created by an earlier call whose response was lost.
                return find(scope, request.taskId()).orElseThrow(() -> EngineErrors.infrastructure(e));
            }
            throw new ContainerRuntimeException(EngineErrors.ofCreate(e.status(), e.reason()), e.reason(), e);
        }
    }

    @Override
    public Optional<String> lookUpImage(String image, Optional<StoredLogin> login, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return digests.lookUp(RegistryAccess.to(ImageName.parse(image), login, logins), limit);
    }

    @Override
    public Optional<ImageDetails> describeImage(String image, Optional<StoredLogin> login, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return inspector.describe(RegistryAccess.to(ImageName.parse(image), login, logins), limit);
    }

    @Override
    public Optional<ImageDetails> describeImageOf(ContainerRef container, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return inspector.ofContainer(container.id(), limit);
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> own, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        files.write(container.taskId(), own);
        containers.start(container, attachments);
        return inspect(container).map(now -> now.held(container))
                .orElseGet(() -> new ExistingContainer(container, new ContainerState.Absent()));
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            JsonObject end =
                    engine.stream("wait " + container.id(), Method.POST, "/containers/" + container.id() + "/wait",
                            response -> JsonParser
                                    .parseReader(new InputStreamReader(response.getBody(), StandardCharsets.UTF_8))
                                    .getAsJsonObject());
            String cause = end.get("Error") instanceof JsonObject error && error.has("Message")
                    ? error.get("Message").getAsString()
                    : "";
            ContainerState exited = new ContainerState.Exited(end.get("StatusCode").getAsInt(), cause);
            return stopped.contains(container.id()) ? exited : explained(container, exited);
        } catch (Refused e) {
            if (e.status() == NOT_FOUND) {
                return new ContainerState.Absent();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    /**
     * Determines the real cause of an exit: out of memory, {@code docker stop} or {@code docker restart}, or a shutdown
     * of the engine, which still serves existing connections while it stops its containers.
     */
    private ContainerState explained(ContainerRef container, ContainerState exited)
            throws ContainerRuntimeException, InterruptedException {
        engine.requireOpen();
        Instant now = Instant.now();
        ContainerState end = inspect(container).map(ContainerInspection::state)
                .filter(state -> !(state instanceof ContainerState.Running))
                .orElse(exited);
        return end instanceof ContainerState.Exited
                && events.tellOfSignal(container.id(), now.minus(SIGNAL_WINDOW), now)
                        ? new ContainerState.Lost("somebody else stopped its container")
                        : end;
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen)
            throws ContainerRuntimeException, InterruptedException {
        return health.await(container, seen);
    }

    @Override
    public boolean awaitRestart(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try (ContainerEvents.Subscription news = events.subscribe(container.id())) {
            while (true) {
                Optional<ContainerInspection> now = look(container);
                if (now.isEmpty() || now.get().isRunning()) {
                    return now.isPresent();
                }
                news.await(RESTART_LOOK);
            }
        }
    }

    /** Empty for a container on the host network, where other processes listen too. */
    @Override
    public Optional<OpenConnections> openConnections(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return address.startsWith("unix:")
                ? look(container).filter(found -> !found.isOnNodesNetwork())
                        .map(ContainerInspection::state)
                        .filter(ContainerState.Running.class::isInstance)
                        .map(running -> ((ContainerState.Running) running).pid())
                        .map(pid -> new OpenConnections(Path.of("/proc", Long.toString(pid), "net"), _ -> true))
                : Optional.empty();
    }

    @Override
    public void stop(ContainerRef container, Duration grace) throws ContainerRuntimeException, InterruptedException {
        int seconds = ContainerCreateRequest.wholeSeconds(grace);
        stopped.add(container.id());
        try {
            engine.run("stop " + container.id(), Duration.ofSeconds(seconds).plus(STOP_EXTRA),
                    docker -> docker.stopContainerCmd(container.id()).withTimeout(seconds).exec());
        } catch (Refused e) {
            if (e.status() != NOT_MODIFIED && e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        containers.remove(container.id());
        stopped.remove(container.id());
        files.delete(container.taskId());
    }

    @Override
    public void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("delete volume " + name, WORK_LIMIT, docker -> docker.removeVolumeCmd(name).exec());
        } catch (Refused e) {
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
        } catch (Refused e) {
            throw e.status() == NOT_FOUND ? EngineErrors.noSuchContainer(e) : EngineErrors.infrastructure(e);
        }
    }

    /**
     * An engine may run in a virtual machine although its socket is local; the address may then belong to another host
     * in the LAN.
     */
    private static boolean isOnThisMachine(InetAddress address) {
        return !(address instanceof Inet4Address) || LocalSubnets.of(address).isPresent();
    }

    /** Empty for an engine on another host, whose container addresses are meaningless here. */
    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException, InterruptedException {
        if (!address.startsWith("unix:")) {
            return Optional.empty();
        }
        Optional<ContainerInspection> found = look(container);
        try {
            return containers.areOfRootlessEngine()
                    ? found.flatMap(now -> now.ownPort(protocol, port))
                    : found.flatMap(ContainerInspection::address)
                            .map(InetAddress::ofLiteral)
                            .filter(DockerRuntime::isOnThisMachine)
                            .map(own -> new InetSocketAddress(own, port));
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    @Override
    public void close() {
        events.close();
        engine.close();
        files.close();
    }

    private List<ExistingContainer> list(Map<String, String> labels) throws ContainerRuntimeException, InterruptedException {
        try {
            List<Container> found = engine.call("list containers", ASK_LIMIT,
                    docker -> docker.listContainersCmd().withShowAll(true).withLabelFilter(labels).exec());
            List<ExistingContainer> held = new ArrayList<>();
            for (Container container : found) {
                String taskId = container.getLabels().getOrDefault(ContainerLabels.TASK, "");
                ContainerRef ref = new ContainerRef(taskId, container.getId());
                inspect(ref).ifPresent(now -> held.add(now.held(ref)));
            }
            return held;
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Inspects a container; empty if it is gone. */
    private Optional<ContainerInspection> inspect(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        Optional<ContainerInspection> found = look(container);
        return found.isPresent() && endedWithEngine(found.get()) ? found.map(ContainerInspection::endedWithEngine) : found;
    }

    /** Inspects a container without checking whether it exited with the engine. */
    private Optional<ContainerInspection> look(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            InspectContainerResponse found = engine.call("inspect " + container.id(), ASK_LIMIT,
                    docker -> docker.inspectContainerCmd(container.id()).exec());
            boolean here = address.startsWith("unix:");
            return Optional.of(ContainerInspection.of(found, here && firstListening.isAwaited(found, Instant.now()),
                    here && containers.areOfRootlessEngine()));
        } catch (Refused e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    private boolean endedWithEngine(ContainerInspection found) throws ContainerRuntimeException, InterruptedException {
        return found.finishedAt().isPresent() && EngineInstance.of(engine, ASK_LIMIT)
                .filter(run -> run.beganAfter(found.finishedAt().get(), Instant.now()))
                .isPresent();
    }

    private static ContainerRuntimeException noSuchContainer(ContainerRef container) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER, "No such container: " + container.id());
    }
}
