package dev.mure.agent.runtime.process;

import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.node.Deadline;
import dev.mure.node.registry.StoredLogin;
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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
    private static final Set<String> HONOURED = Set.of("container.image", "container.command", "container.args",
            "container.env", "container.dir", "container.user", "container.init", "container.stop_signal",
            "container.stop_grace_period", "container.health", "container.secrets", "container.configs",
            KernelLimits.ULIMITS, KernelLimits.OOM_SCORE);
    /** Plain processes share the host's network, so they cannot be isolated from it. */
    private static final String NO_NETWORK = "networks.target=none";
    private static final Duration KILL_LIMIT = Duration.ofSeconds(10);
    /** An adopted process is not a child of this agent, so its exit has to be polled. */
    private static final Duration ADOPTED_LOOK = Duration.ofMillis(50);
    private static final Duration COMMAND_LOOK = Duration.ofMillis(5);
    private static final int COMMAND_LOOKS = 400;
    /** Used for tasks of other nodes, because a task's own stop grace period is not persisted. */
    private static final Duration NEIGHBOUR_GRACE = Duration.ofSeconds(10);

    private final Path images;
    private final Path directories;
    private final Shim shim;
    private final String version;
    /** The command prefix that runs a command in its own session, detached from the agent. */
    private final List<String> detached;
    private final Optional<TaskFileMounts> memory;
    private final TaskOutputs logs;
    private final PortAllocator ports = new PortAllocator();
    private final KernelLimits limits = KernelLimits.ofSystem();
    /** The shims that this agent started, by task id. */
    private final ConcurrentHashMap<String, Process> children = new ConcurrentHashMap<>();
    /** The health monitors by task id, created on demand. */
    private final ConcurrentHashMap<String, HealthMonitor> monitors = new ConcurrentHashMap<>();

    /**
     * Creates the tasks directory if necessary.
     *
     * @param imagesDirectory the directory that contains the images
     * @param tasksDirectory the parent of the task directories; only one runtime at a time may use it
     * @param version the version of Mure
     */
    public ProcessRuntime(Path images, Path directories, String version) throws IOException {
        this(images, directories, version, Optional.empty());
    }

    /**
     * Creates a runtime with in-memory storage for secrets and configs.
     *
     * @param fileMounts if empty, tasks with secrets or configs are rejected
     */
    public ProcessRuntime(Path images, Path directories, String version, Optional<TaskFileMounts> memory) throws IOException {
        this.memory = memory;
        this.images = images.toAbsolutePath();
        this.directories = directories.toAbsolutePath();
        this.version = version;
        this.detached = SystemPrograms.detached();
        Files.createDirectories(this.directories);
        this.shim = Shim.in(this.directories, detached);
        deleteUnfinished();
        this.logs = TaskOutputs.keep(this.directories);
    }

    @Override
    public RuntimeDescription describe() {
        SpecSupport support = SpecSupport.honouring(HONOURED).without(limits.missing()).without(NO_NETWORK);
        return new RuntimeDescription("process", version,
                memory.isPresent() ? support : support.without("container.secrets", "container.configs"), true);
    }

    @Override
    public UsageSample measure(List<ContainerRef> containers, Duration limit) {
        return ProcessUsage.read(this, containers, limit);
    }

    @Override
    public TaskAccess access() {
        return new ProcessTaskAccess(this, detached);
    }

    ContainerState state(ContainerRef container) throws ContainerRuntimeException {
        return directory(container.taskId()).state();
    }

    /** Returns a task's timestamped output. */
    TaskLog log(ContainerRef container) throws ContainerRuntimeException {
        return logs.of(directory(container.taskId()));
    }

    @Override
    public List<ExistingContainer> inventory(NodeScope scope) throws ContainerRuntimeException {
        List<ExistingContainer> held = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(directories)) {
            for (Path entry : entries) {
                if (TaskDirectory.isOne(entry)) {
                    find(scope, entry.getFileName().toString()).ifPresent(held::add);
                }
            }
        } catch (IOException e) {
            throw trouble(directories, e);
        }
        if (memory.isPresent()) {
            try {
                memory.get().sweep(held.stream().map(found -> found.container().taskId()).toList());
            } catch (IOException | UncheckedIOException e) {
                throw trouble(memory.get().root(), e);
            }
        }
        return held;
    }

    /**
     * Tasks of another node are either in the tasks directory, if that was preserved, or still run as orphans without a
     * directory.
     */
    @Override
    public List<NeighbourContainer> neighbours(NodeScope own) throws ContainerRuntimeException {
        List<NeighbourContainer> found = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(directories, TaskDirectory::isOne)) {
            for (Path entry : entries) {
                new TaskDirectory(entry).plan()
                        .filter(plan -> !plan.isOf(own) && plan.clusterId().equals(own.clusterId()))
                        .map(plan -> new NeighbourContainer(plan.nodeId(),
                                new ContainerRef(plan.taskId(), plan.taskId()), SlotKey.getDefaultInstance(),
                                List.of()))
                        .ifPresent(found::add);
            }
            OrphanedProcesses.find().stream().filter(stray -> !stray.nodeId().equals(own.nodeId())).forEach(found::add);
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directories, e);
        }
        return found;
    }

    @Override
    public void clear(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException {
        stop(container.container(), NEIGHBOUR_GRACE);
        remove(container.container());
        try {
            OrphanedProcesses.end(container.container().taskId(), NEIGHBOUR_GRACE);
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directories, e);
        }
    }

    /** Plain processes have no volumes. */
    @Override
    public List<String> volumes() {
        return List.of();
    }

    @Override
    public Optional<ExistingContainer> find(NodeScope scope, String taskId) throws ContainerRuntimeException {
        TaskDirectory directory = directory(taskId);
        try {
            Optional<ProcessPlan> plan = directory.plan().filter(found -> found.isOf(scope));
            return plan.isPresent() ? Optional.of(held(directory, plan.get())) : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
        }
    }

    @Override
    public ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble)
            throws ContainerRuntimeException {
        TaskDirectory directory = directory(request.taskId());
        try {
            if (!directory.exists()) {
                ImageConfig image = ImageConfig.load(images, request.spec().getImage());
                ProcessSecrets credentials = ProcessSecrets.of(request.files());
                directory.create(ProcessPlan.of(scope, request, image, directory.path(), ports::next)
                        .with(credentials.entries().isEmpty()
                                ? Map.of()
                                : Map.of(ProcessSecrets.DIRECTORY,
                                        memory(request.files()).of(request.taskId()).toString()))
                        .within(limits.words(request.spec())));
                ResourceAmounts amounts = request.task().getResources().getLimits();
                if (amounts.getNanoCpus() > 0 || amounts.getMemoryBytes() > 0) {
                    log.info("Task {}: its limits are not enforced, since plain processes are not confined",
                            request.taskId());
                }
            }
            return held(directory, plan(directory));
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
        }
    }

    private TaskFileMounts memory(List<TaskFile> files) throws ContainerRuntimeException {
        return memory.orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                files.getFirst()
                        + ": this machine has no directory in memory (/run, /dev/shm) that the agent may write to"));
    }

    @Override
    public Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = plan(directory);
            return Optional.ofNullable(plan.endpoints().get(port))
                    .or(() -> plan.ports().stream().filter(own -> own.target() == port).map(DirectPort::published)
                            .findFirst())
                    .map(own -> new InetSocketAddress(InetAddress.getLoopbackAddress(), own));
        } catch (IOException e) {
            throw trouble(directory.path(), e);
        }
    }

    /** Images are local directories, so there is no digest to resolve. */
    @Override
    public Optional<String> lookUpImage(String image, Optional<StoredLogin> login, Duration limit) {
        return Optional.empty();
    }

    @Override
    public ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = plan(directory);
            if (directory.state() instanceof ContainerState.Created) {
                Path program = program(plan);
                ProcessSecrets credentials = ProcessSecrets.of(files);
                if (!credentials.entries().isEmpty()) {
                    memory(files).write(container.taskId(), credentials.entries());
                }
                Process process = shim.launch(directory, plan.with(credentials.variables()), program);
                children.put(container.taskId(), process);
                var _ = process.onExit().thenRun(() -> children.remove(container.taskId(), process));
                Shim.awaitStarted(process, container.taskId());
            }
            if (directory.shim().isEmpty()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "starting container failed: the shim did not start" + lastWords(directory));
            }
            return held(directory, plan);
        } catch (IOException | UncheckedIOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "starting container failed: " + e.getMessage(),
                    e);
        }
    }

    @Override
    public ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            while (runs(directory)) {
                awaitEnd(container.taskId(), directory, Duration.ofDays(1));
            }
            ContainerState end = directory.state();
            if (end instanceof ContainerState.Lost) {
                killRemains(container.taskId(), directory);
            }
            return end;
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
        }
    }

    @Override
    public Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen)
            throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            ProcessPlan plan = plan(directory);
            if (plan.health().isNone()) {
                var _ = await(container);
                return Optional.empty();
            }
            HealthMonitor fresh = new HealthMonitor(directory, plan, detached);
            HealthMonitor known = monitors.putIfAbsent(container.taskId(), fresh);
            return (known == null ? fresh : known).await(seen);
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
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
            throw trouble(directory.path(), e);
        }
    }

    @Override
    public void stop(ContainerRef container, Duration grace) throws ContainerRuntimeException, InterruptedException {
        TaskDirectory directory = directory(container.taskId());
        try {
            if (runs(directory) && !grace.isZero()) {
                signal(directory, plan(directory).stopSignal());
                awaitEnd(container.taskId(), directory, grace);
            }
            if (runs(directory)) {
                signal(directory, "KILL");
                awaitEnd(container.taskId(), directory, KILL_LIMIT);
            }
            if (runs(directory)) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                        "task " + container.taskId() + " does not end after SIGKILL");
            }
            killRemains(container.taskId(), directory);
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
        }
    }

    @Override
    public void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        stop(container, Duration.ZERO);
        TaskDirectory directory = directory(container.taskId());
        monitors.remove(container.taskId());
        try {
            if (memory.isPresent()) {
                memory.get().delete(container.taskId());
            }
            directory.delete();
            logs.forget(directory);
        } catch (IOException | UncheckedIOException e) {
            throw trouble(directory.path(), e);
        }
    }

    /** No-op: plain processes have no volumes, and services with mounts are rejected. */
    @Override
    public void deleteVolume(String name) {
        log.debug("There is no volume {}", name);
    }

    @Override
    public List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException {
        TaskDirectory directory = directory(container.taskId());
        try {
            return directory.output().tail(lines);
        } catch (IOException e) {
            throw trouble(directory.path(), e);
        }
    }

    @Override
    public void close() {
        logs.close();
        memory.ifPresent(TaskFileMounts::close);
    }

    TaskDirectory directory(String taskId) throws ContainerRuntimeException {
        return TaskDirectory.of(directories, taskId);
    }

    private ExistingContainer held(TaskDirectory directory, ProcessPlan plan) throws IOException {
        ContainerState state = directory.state();
        HealthMonitor monitor = monitors.get(plan.taskId());
        ContainerHealth health = monitor == null ? directory.health(plan.health()) : monitor.health();
        return new ExistingContainer(new ContainerRef(plan.taskId(), plan.taskId()), state, health, Optional.empty(),
                state instanceof ContainerState.Running
                        ? plan.ports().stream().map(DirectPort::config).toList()
                        : List.of());
    }

    private static Path program(ProcessPlan plan) throws ContainerRuntimeException {
        try {
            return plan.program(plan.command());
        } catch (ContainerRuntimeException e) {
            throw new ContainerRuntimeException(e.kind(), "starting container failed: " + e.reason(), e);
        }
    }

    private static ProcessPlan plan(TaskDirectory directory) throws IOException, ContainerRuntimeException {
        return directory.plan()
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                        "No such container: " + directory.path().getFileName()));
    }

    private String lastWords(TaskDirectory directory) throws IOException {
        List<String> lines = directory.output().tail(1);
        return lines.isEmpty() ? "" : ": " + lines.getFirst();
    }

    /** Blocks until the task's process has exited or the timeout has expired. */
    private void awaitEnd(String taskId, TaskDirectory directory, Duration limit) throws IOException, InterruptedException {
        Process child = children.get(taskId);
        if (child != null) {
            try {
                child.onExit().get(limit.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                log.debug("Task {} still runs after {}", taskId, limit);
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            }
            return;
        }
        Deadline deadline = Deadline.in(limit);
        while (!deadline.isOver() && runs(directory)) {
            Thread.sleep(ADOPTED_LOOK);
        }
    }

    private static boolean runs(TaskDirectory directory) {
        return directory.state() instanceof ContainerState.Running;
    }

    /** Signals the command's process group, which includes every descendant that has not left the group. */
    private static void signal(TaskDirectory directory, String signal) throws IOException, InterruptedException {
        // A shim that an agent launched just before exiting may not have started the command yet.
        for (int looks = 0; directory.command().isEmpty() && runs(directory) && looks < COMMAND_LOOKS; looks++) {
            Thread.sleep(COMMAND_LOOK);
        }
        Optional<ProcessIdentity> command = directory.command().filter(ProcessIdentity::isAlive);
        if (command.isPresent()) {
            Signals.toGroup(signal, command.get().pid());
        }
    }

    /** Kills the processes that survive when their shim is killed. */
    private static void killRemains(String taskId, TaskDirectory directory) throws IOException, InterruptedException {
        Optional<ProcessIdentity> command = directory.command().filter(ProcessIdentity::isOfThisBoot);
        if (command.isPresent() && !runs(directory)) {
            for (long pid : ProcFiles.members(command.get().pid(), taskId)) {
                Signals.toProcess("KILL", pid);
            }
        }
    }

    /** Deletes the task directories that an earlier agent was creating or removing when it was killed. */
    private void deleteUnfinished() throws IOException {
        try (var entries = Files.newDirectoryStream(directories, ".*")) {
            for (Path entry : entries) {
                TaskDirectory.delete(entry);
            }
        }
    }

    private static ContainerRuntimeException trouble(Path path, Exception e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, path + ": " + e.getMessage(), e);
    }
}
