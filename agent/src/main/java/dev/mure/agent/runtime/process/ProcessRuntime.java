package dev.mure.agent.runtime.process;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.AttachedRun;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.features.RuntimeOptions;
import dev.mure.node.Directories;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageFound;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.SlotKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks as processes of the agent's user. Each task has a directory with its plan, its process identity, its
 * output and finally its exit code. A shell shim that outlives the agent writes the last three.
 */
public final class ProcessRuntime implements ContainerRuntime {

    private static final Logger log = LoggerFactory.getLogger(ProcessRuntime.class);

    /** Includes container.init, because the host's init fills that role. */
    private static final Set<String> SUPPORTED_FIELDS = Set.of("container.image", "container.command", "container.args",
            "container.env", "container.dir", "container.user", "container.init", "container.stop_signal",
            "container.stop_grace_period", "container.health", "container.secrets", "container.configs",
            "container.platform", KernelLimits.ULIMITS, KernelLimits.OOM_SCORE);
    /** Used for tasks of other nodes, because a task's own stop grace period is not persisted. */
    private static final Duration NEIGHBOUR_GRACE = Duration.ofSeconds(10);

    private final Path imagesDirectory;
    private final Path tasksDirectory;
    private final TaskProcesses processes;
    private final String version;
    private final ProcessLauncher launcher;
    private final Optional<TaskFileMounts> fileMounts;
    private final TaskOutputs logs;
    private final PortAllocator ports = new PortAllocator();
    private final KernelLimits limits = KernelLimits.ofSystem();
    /** The health monitors by task id, created on demand. */
    private final ConcurrentHashMap<String, HealthMonitor> monitors = new ConcurrentHashMap<>();

    /**
     * Creates the tasks directory if necessary.
     *
     * @param imagesDirectory the directory that contains the images
     * @param tasksDirectory the parent of the task directories; only one runtime at a time may use it
     * @param version the version of Mure
     */
    public ProcessRuntime(Path imagesDirectory, Path tasksDirectory, String version) throws IOException {
        this(imagesDirectory, tasksDirectory, version, Optional.empty());
    }

    /**
     * Creates a runtime with in-memory storage for secrets and configs.
     *
     * @param fileMounts if empty, tasks with secrets or configs are rejected
     */
    public ProcessRuntime(Path imagesDirectory, Path tasksDirectory, String version,
            Optional<TaskFileMounts> fileMounts) throws IOException {
        this.fileMounts = fileMounts;
        this.imagesDirectory = imagesDirectory.toAbsolutePath();
        this.tasksDirectory = tasksDirectory.toAbsolutePath();
        this.version = version;
        this.launcher = ProcessLauncher.ofSystem();
        Files.createDirectories(this.tasksDirectory);
        this.processes = new TaskProcesses(Shim.in(this.tasksDirectory, launcher));
        deleteUnfinished();
        this.logs = TaskOutputs.start(this.tasksDirectory);
    }

    @Override
    public RuntimeDescription describe() {
        // Plain processes share the host's network, so they cannot be isolated from it.
        SpecSupport support =
                SpecSupport.honouring(SUPPORTED_FIELDS).without(limits.unsupportedFields())
                        .without(RuntimeOptions.NO_NETWORK);
        return new RuntimeDescription("process", version,
                fileMounts.isPresent() ? support : support.without("container.secrets", "container.configs"), true);
    }

    @Override
    public UsageSample sampleUsage(List<ContainerRef> containers, Duration timeout) {
        return ProcessUsage.read(this, containers, timeout);
    }

    @Override
    public TaskAccess access() {
        return new ProcessTaskAccess(this, launcher);
    }

    ContainerState state(ContainerRef container) throws ContainerRuntimeException {
        return directory(container.taskId()).state();
    }

    /** Returns a task's timestamped output. */
    TaskLog log(ContainerRef container) throws ContainerRuntimeException {
        return logs.of(directory(container.taskId()));
    }

    @Override
    public List<ExistingContainer> listContainers(NodeScope scope) throws ContainerRuntimeException {
        List<ExistingContainer> containers = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(tasksDirectory)) {
            for (Path entry : entries) {
                if (TaskDirectory.isTaskDirectory(entry)) {
                    find(scope, entry.getFileName().toString()).ifPresent(containers::add);
                }
            }
        } catch (IOException e) {
            throw infrastructureError(tasksDirectory, e);
        }
        if (fileMounts.isPresent()) {
            try {
                fileMounts.get().sweep(containers.stream().map(found -> found.container().taskId()).toList());
            } catch (IOException | UncheckedIOException e) {
                throw infrastructureError(fileMounts.get().root(), e);
            }
        }
        return containers;
    }

    /**
     * Tasks of another node are either in the tasks directory, if that was preserved, or still run as orphans without a
     * directory.
     */
    @Override
    public List<NeighbourContainer> listNeighbours(NodeScope own) throws ContainerRuntimeException {
        List<NeighbourContainer> found = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(tasksDirectory, TaskDirectory::isTaskDirectory)) {
            for (Path entry : entries) {
                new TaskDirectory(entry).plan()
                        .filter(plan -> !plan.belongsTo(own) && plan.clusterId().equals(own.clusterId()))
                        .map(plan -> new NeighbourContainer(plan.nodeId(),
                                new ContainerRef(plan.taskId(), plan.taskId()), SlotKey.getDefaultInstance(),
                                List.of()))
                        .ifPresent(found::add);
            }
            OrphanedProcesses.find().stream().filter(orphan -> !orphan.nodeId().equals(own.nodeId()))
                    .forEach(found::add);
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(tasksDirectory, e);
        }
        return found;
    }

    @Override
    public void removeNeighbour(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        stop(container.container(), NEIGHBOUR_GRACE);
        remove(container.container());
        try {
            OrphanedProcesses.stop(container.container().taskId(), NEIGHBOUR_GRACE);
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(tasksDirectory, e);
        }
    }

    /** Plain processes have no volumes. */
    @Override
    public List<String> listVolumes() {
        return List.of();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId) throws ContainerRuntimeException {
        TaskDirectory directory = directory(taskId);
        try {
            Optional<ProcessPlan> plan = directory.plan().filter(found -> found.belongsTo(scope));
            return plan.isPresent() ? Optional.of(toExistingContainer(directory, plan.get())) : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<CodedError> onRegistryWait)
            throws ContainerRuntimeException {
        if (!request.spec().getPushedImage().isEmpty()) {
            throw PushedImageProvider.unsupported();
        }
        TaskDirectory directory = directory(request.taskId());
        try {
            if (!directory.exists()) {
                ImageConfig image = ImageConfig.load(imagesDirectory, request.spec().getImage());
                ProcessSecrets secrets = ProcessSecrets.of(request.files());
                directory.create(ProcessPlan
                        .of(scope, request, image, directory.path(), () -> ports.allocate(request.taskId()))
                        .withVariables(secrets.entries().isEmpty()
                                ? Map.of()
                                : Map.of(ProcessSecrets.DIRECTORY_VARIABLE,
                                        requireFileMounts(request.files()).directoryOf(request.taskId()).toString()))
                        .withLimits(limits.commandPrefix(request.spec())));
                ResourceAmounts amounts = request.task().getResources().getLimits();
                if (amounts.getNanoCpus() > 0 || amounts.getMemoryBytes() > 0) {
                    log.info("Task {}: its limits are not enforced, since plain processes are not confined",
                            request.taskId());
                }
            }
            return toExistingContainer(directory, directory.requirePlan());
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        } finally {
            if (!directory.exists()) {
                ports.release(request.taskId());
            }
        }
    }

    private TaskFileMounts requireFileMounts(List<TaskFile> files) throws ContainerRuntimeException {
        return fileMounts.orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                files.getFirst()
                        + ": this machine has no in-memory directory (/run, /dev/shm) that the agent may write to"));
    }

    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = directory.requirePlan();
            return Optional.ofNullable(plan.endpoints().get(port))
                    .or(() -> plan.ports().stream().filter(own -> own.target() == port).map(DirectPort::published)
                            .findFirst())
                    .map(own -> new InetSocketAddress(InetAddress.getLoopbackAddress(), own));
        } catch (IOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    /** Images are local directories, so there is no digest to resolve. */
    @Override
    public ImageFound resolveDigest(String image, Optional<StoredLogin> login, Duration timeout) {
        return ImageFound.getDefaultInstance();
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        return start(container, files, Optional.empty());
    }

    @Override
    public ExistingContainer startAttached(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments,
            AttachedRun run) throws ContainerRuntimeException, InterruptedException {
        return start(container, files, Optional.of(run));
    }

    private ExistingContainer start(ContainerRef container, List<TaskFile> files, Optional<AttachedRun> run)
            throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = directory.requirePlan();
            if (directory.state() instanceof ContainerState.Created) {
                Path executable = resolveExecutable(plan);
                ProcessSecrets secrets = ProcessSecrets.of(files);
                if (!secrets.entries().isEmpty()) {
                    requireFileMounts(files).write(container.taskId(), secrets.entries());
                }
                processes.launch(container.taskId(), directory, plan.withVariables(secrets.variables()), executable,
                        run);
            }
            if (directory.shim().isEmpty()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "starting container failed: the shim did not start" + lastOutputSuffix(directory));
            }
            return toExistingContainer(directory, plan);
        } catch (IOException | UncheckedIOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "starting container failed: " + e.getMessage(),
                    e);
        }
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ContainerState finalState = processes.await(container.taskId(), directory);
            ports.release(container.taskId());
            return finalState;
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    @Override
    public Optional<FailedCheck> lastFailedCheck(ContainerRef container) {
        return Optional.ofNullable(monitors.get(container.taskId())).flatMap(HealthMonitor::lastFailure);
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen)
            throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = directory.requirePlan();
            if (plan.health().isNone()) {
                var _ = await(container);
                return Optional.empty();
            }
            HealthMonitor created = new HealthMonitor(directory, plan, launcher);
            HealthMonitor existing = monitors.putIfAbsent(container.taskId(), created);
            return (existing == null ? created : existing).await(seen);
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    /** Always false: the check is only needed while an engine is unreachable, and this runtime has no engine. */
    @Override
    public boolean isProcessOf(ContainerRef container, long pid) {
        return false;
    }

    /** A task cannot be restarted externally: its shim starts it only once. */
    @Override
    public boolean awaitRestart(ContainerRef container) {
        return false;
    }

    @Override
    public Optional<OpenConnections> openConnections(ContainerRef container) throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        try {
            return directory.plan()
                    .map(plan -> new OpenConnections(Path.of("/proc/self/net"), plan.endpoints()::containsValue));
        } catch (IOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    @Override
    public Optional<StopSignal> stopSignal(ContainerRef container) throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        if (!(directory.state() instanceof ContainerState.Running)) {
            return Optional.empty();
        }
        return Optional.of(() -> {
            try {
                TaskProcesses.sendStopSignal(directory);
            } catch (IOException | UncheckedIOException e) {
                throw infrastructureError(directory.path(), e);
            }
        });
    }

    @Override
    public void kill(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        stop(container, Duration.ZERO);
    }

    private void stop(ContainerRef container, Duration grace) throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            processes.stop(container.taskId(), directory, grace);
            ports.release(container.taskId());
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        kill(container);
        TaskDirectory directory = directory(container.taskId());
        monitors.remove(container.taskId());
        try {
            if (fileMounts.isPresent()) {
                fileMounts.get().delete(container.taskId());
            }
            directory.delete();
            logs.remove(directory);
        } catch (IOException | UncheckedIOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    /** No-op: plain processes have no volumes, and services with mounts are rejected. */
    @Override
    public void deleteVolume(String name) {
        log.debug("Volume {} does not exist", name);
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        try {
            return directory.output().tail(lines);
        } catch (IOException e) {
            throw infrastructureError(directory.path(), e);
        }
    }

    @Override
    public void close() {
        logs.close();
        ports.close();
        processes.close();
        fileMounts.ifPresent(TaskFileMounts::close);
    }

    TaskDirectory directory(String taskId) throws ContainerRuntimeException {
        return TaskDirectory.of(tasksDirectory, taskId);
    }

    private ExistingContainer toExistingContainer(TaskDirectory directory, ProcessPlan plan) throws IOException {
        ContainerState state = directory.state();
        HealthMonitor monitor = monitors.get(plan.taskId());
        ContainerHealth health = monitor == null ? directory.health(plan.health()) : monitor.health();
        return new ExistingContainer(new ContainerRef(plan.taskId(), plan.taskId()), state, health, Optional.empty(),
                state instanceof ContainerState.Running
                        ? plan.ports().stream().map(DirectPort::toPortConfig).toList()
                        : List.of());
    }

    private static Path resolveExecutable(ProcessPlan plan) throws ContainerRuntimeException, InterruptedException {
        try {
            return plan.resolveExecutable(plan.command());
        } catch (ContainerRuntimeException e) {
            throw new ContainerRuntimeException(e.kind(),
                    e.error().withText("starting container failed: " + e.reason()), e);
        }
    }

    private String lastOutputSuffix(TaskDirectory directory) throws IOException {
        List<String> lines = directory.output().tail(1);
        return lines.isEmpty() ? "" : ": " + lines.getFirst();
    }

    /** Deletes the task directories that an earlier agent was creating or removing when it was killed. */
    private void deleteUnfinished() throws IOException {
        try (var entries = Files.newDirectoryStream(tasksDirectory, ".*")) {
            for (Path entry : entries) {
                Directories.deleteTree(entry);
            }
        }
    }

    private static ContainerRuntimeException infrastructureError(Path path, Exception e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                path + ": " + e.getMessage(), e);
    }
}
