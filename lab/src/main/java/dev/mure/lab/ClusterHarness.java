package dev.mure.lab;

import dev.mure.client.MureClient;
import dev.mure.lab.internal.ClusterReadiness;
import dev.mure.lab.internal.Internal;
import dev.mure.lab.internal.TestDirectory;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.NodeView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The implementation of {@link LocalCluster}, with the additional operations that Mure's CLI and tests need. Only one
 * thread at a time may modify the cluster.
 */
@Internal
public final class ClusterHarness implements AutoCloseable {

    /** Maximum time for a cluster to converge after a fault; far above the usual time. */
    public static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    /** Long, because a JVM that records an AOT cache assembles it at exit. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(6);

    private final ClusterShape shape;
    private final Distribution distribution;
    private final ClusterDirectory directory;
    private final Network network;
    private final NodeFactory nodeFactory;
    private final ProcessImages images;
    private final TaskControl taskControl;
    private final Map<String, ManagerNode> managers = new LinkedHashMap<>();
    private final Map<String, MureProcess> agents = new LinkedHashMap<>();
    /** The clones by their names. They are not members: nothing waits for them or restarts them. */
    private final Map<String, MureProcess> clones = new LinkedHashMap<>();
    private int snapshotCount;
    private int lastManagerNumber;

    private ClusterHarness(ClusterShape shape, AgentRuntime runtime, Network network, Distribution distribution,
            ClusterDirectory directory) {
        this.shape = shape;
        this.distribution = distribution;
        this.network = network;
        this.directory = directory;
        this.nodeFactory = new NodeFactory(shape, runtime, network, distribution, directory);
        this.images = new ProcessImages(directory.subdirectory("images"), directory.subdirectory("steering"));
        this.taskControl = new TaskControl(directory.subdirectory("steering"));
        this.lastManagerNumber = shape.managers().size();
    }

    /** Starts a cluster and waits until all nodes are ready. */
    public static ClusterHarness start(ClusterShape shape, AgentRuntime runtime) {
        return start(shape, runtime, new Network.Loopback());
    }

    /** Starts a cluster on the given network, which is closed together with the cluster. */
    public static ClusterHarness start(ClusterShape shape, AgentRuntime runtime, Network network) {
        return start(shape, runtime, network, Distribution.ofThisBuild());
    }

    /**
     * Starts a cluster from the given distribution.
     *
     * @param distribution the initial version of all nodes, and the permanent version of the CLI
     */
    public static ClusterHarness start(ClusterShape shape, AgentRuntime runtime, Network network,
            Distribution distribution) {
        ClusterDirectory directory = ClusterDirectory.create("mure-test-");
        try {
            return start(shape, runtime, network, distribution, directory);
        } catch (RuntimeException | LabFailure e) {
            try (network; directory) {
                throw e;
            }
        }
    }

    /**
     * Starts a cluster in the given directory. If the cluster fails to start, the caller must close the directory and
     * the network.
     */
    public static ClusterHarness start(ClusterShape shape, AgentRuntime runtime, Network network,
            Distribution distribution, ClusterDirectory directory) {
        ClusterHarness cluster = new ClusterHarness(shape, runtime, network, distribution, directory);
        try {
            cluster.startAll();
            return cluster;
        } catch (RuntimeException | LabFailure e) {
            throw new LabFailure("the cluster did not start: " + e.getMessage() + cluster.logs().tails(), e);
        }
    }

    private void startAll() {
        ManagerNode first = register(newManager(shape.managers().get(0), "--init"));
        first.process().start();
        Polling.until("the first manager", START_TIMEOUT, () -> {
            first.process().requireAlive();
            return first.isListening();
        });
        awaitLeader();
        shape.managers().stream().skip(1)
                .forEach(name -> register(newManager(name, "--join", first.address())).process().start());
        shape.agents().forEach(name -> addAgent(name).start());
        Polling.untilNone(START_TIMEOUT, () -> {
            processes().forEach(MureProcess::requireAlive);
            return firstUnmetCondition();
        });
    }

    /** Adds another manager without starting it. */
    public ManagerNode addManager(String... flags) {
        return register(newManager("m" + ++lastManagerNumber, flags));
    }

    private ManagerNode register(ManagerNode manager) {
        managers.put(manager.name(), manager);
        return manager;
    }

    /** Drops a manager that is permanently gone. Its process must not be running. */
    public void untrack(ManagerNode manager) {
        manager.process().requireDead();
        managers.remove(manager.name());
    }

    /** Drops an agent that is permanently gone. Its process must not be running. */
    public void untrack(MureProcess agent) {
        agent.requireDead();
        agents.remove(agent.name());
    }

    /** Replaces a manager with one that has the same data directory and ports but other flags; does not start it. */
    public ManagerNode withFlags(ManagerNode manager, String... flags) {
        return register(manager(manager.name(), manager.grpcPort(), manager.raftPort(), flags));
    }

    /** Replaces a manager with one that has the same data directory but another gRPC port; does not start it. */
    public ManagerNode withGrpcPort(ManagerNode manager, int port) {
        return register(manager(manager.name(), port, manager.raftPort()));
    }

    /** Stops a manager gracefully, as for an upgrade, and restarts it from another distribution. */
    public ManagerNode restartFrom(ManagerNode manager, Distribution build) {
        manager.process().terminate();
        nodeFactory.install(manager.name(), build);
        ManagerNode other = withFlags(manager);
        other.process().start();
        return other;
    }

    /**
     * Stops an agent, restarts it from another distribution, and waits until it has a new session. Its tasks keep
     * running.
     */
    public void restartFrom(MureProcess agent, Distribution build) {
        String previousSession = sessionId(agent.name());
        nodeFactory.install(agent.name(), build);
        MureProcess other = addAgent(agent.name());
        agent.terminate();
        other.start();
        Polling.until("another session of " + agent.name(), START_TIMEOUT,
                () -> !sessionId(agent.name()).equals(previousSession));
    }

    private String sessionId(String agent) {
        return reader().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(agent))
                .map(node -> node.getSession().getId()).findFirst().orElseThrow();
    }

    /**
     * Creates a manager or agent with its own data directory, without starting it. This object never tracks it as a
     * member, even if it joins.
     */
    public MureProcess createUntracked(String program, String name, List<String> flags) {
        return program.equals("manager")
                ? nodeFactory.createManager(name, FreePorts.next(), FreePorts.next(), flags, Map.of(), name).process()
                : nodeFactory.createAgent(name, flags, Map.of());
    }

    /**
     * Starts a standby manager on an agent's data directory. It waits until the node is promoted, and is not tracked as
     * a member yet.
     */
    public ManagerNode startStandby(String agent) {
        ManagerNode standby = newManager(agent, "--standby", "--join", awaitLeader().address());
        standby.process().start();
        return standby;
    }

    /** Tracks the manager as a member from now on. */
    public void markPromoted(ManagerNode manager) {
        managers.put(manager.name(), manager);
    }

    /** Stops tracking the manager as a member; its process keeps running. */
    public void markDemoted(ManagerNode manager) {
        managers.remove(manager.name());
    }

    private ManagerNode newManager(String name, String... flags) {
        return manager(name, FreePorts.next(), FreePorts.next(), flags);
    }

    private ManagerNode manager(String name, int grpcPort, int raftPort, String... flags) {
        boolean joins = List.of(flags).contains("--join") && !List.of(flags).contains("--standby");
        return nodeFactory.createManager(name, grpcPort, raftPort, List.of(flags),
                joins ? tokenEnvironment(CertificateRole.CERTIFICATE_ROLE_MANAGER) : Map.of(),
                agents.containsKey(name) ? name + "-manager" : name);
    }

    /** Passes the token in the environment, because other users of the host can see a command line. */
    private Map<String, String> tokenEnvironment(CertificateRole role) {
        return Map.of("MURE_JOIN_TOKEN", reader().joinToken(role));
    }

    /**
     * Steps the clocks of all nodes, including nodes added later, like {@link SteppedClock#step}. Requires nodes with
     * their own clocks.
     */
    public void stepClocks(Duration offset) {
        nodeFactory.stepClocks(offset);
    }

    /** Returns a manager's disk. Requires managers with small disks. */
    public SmallDisk disk(ManagerNode manager) {
        return nodeFactory.disk(manager.name());
    }

    public SteppedClock clock(ManagerNode manager) {
        return clock(manager.name());
    }

    /** Returns any node's clock. Requires nodes with their own clocks. */
    public SteppedClock clock(String node) {
        requireNode(node);
        return nodeFactory.clock(node);
    }

    public void cut(Collection<String> sideA, Collection<String> sideB) {
        Stream.concat(sideA.stream(), sideB.stream()).forEach(this::requireNode);
        if (!Collections.disjoint(sideA, sideB)) {
            throw new IllegalArgumentException(
                    "no node can be on both sides of a partition: " + sideA + " from " + sideB);
        }
        sideA.forEach(node -> sideB.forEach(other -> network.separate(node, other)));
    }

    public void cut(ManagerNode manager) {
        cut(List.of(manager.name()), nodeNames().stream().filter(name -> !name.equals(manager.name())).toList());
    }

    public NodeSnapshot snapshot(String node) {
        return NodeSnapshot.take(node, processesOf(node), directory.subdirectory(node),
                directory.subdirectory("snapshots/" + ++snapshotCount));
    }

    public void restore(NodeSnapshot snapshot) {
        List<MureProcess> running = processesOf(snapshot.node()).stream().filter(MureProcess::isAlive).toList();
        running.forEach(MureProcess::kill);
        snapshot.writeTo(directory.subdirectory(snapshot.node()));
        running.forEach(MureProcess::start);
    }

    public MureProcess cloneNode(NodeSnapshot snapshot) {
        String name = snapshot.node() + "-clone";
        for (int number = 2; clones.containsKey(name); number++) {
            name = snapshot.node() + "-clone" + number;
        }
        snapshot.writeTo(directory.subdirectory(name));
        MureProcess clone = nodeFactory.createClone(snapshot.node(), name);
        clones.put(name, clone);
        clone.start();
        return clone;
    }

    private void removeClones() {
        for (MureProcess clone : clones.values()) {
            clone.kill();
            NodeSnapshot.killTasks(directory.subdirectory(clone.name()));
        }
        clones.clear();
    }

    private List<MureProcess> processesOf(String node) {
        requireNode(node);
        if (clones.containsKey(node)) {
            throw new IllegalArgumentException(node + " is a clone: take a snapshot of its original");
        }
        return processes().stream().filter(process -> process.name().equals(node)).toList();
    }

    private List<MureProcess> processesAndClones() {
        return Stream.concat(processes().stream(), clones.values().stream()).toList();
    }

    public void heal() {
        removeClones();
        network.heal();
        nodeFactory.clearFaults();
    }

    private List<String> nodeNames() {
        return processesAndClones().stream().map(MureProcess::name).distinct().toList();
    }

    private void requireNode(String name) {
        if (!nodeNames().contains(name)) {
            throw unknown("node", name, nodeNames());
        }
    }

    private static NoSuchElementException unknown(String kind, String name, Collection<String> known) {
        return new NoSuchElementException("no " + kind + " " + name + " among " + known);
    }

    /** Adds and starts an agent, and waits until it is ready. */
    public void join(String agent) {
        addAgent(agent).start();
        awaitReady();
    }

    private MureProcess addAgent(String name) {
        String addresses = managers.values().stream().map(ManagerNode::address).collect(Collectors.joining(","));
        return addAgent(name, List.of("--join", addresses), tokenEnvironment(CertificateRole.CERTIFICATE_ROLE_WORKER));
    }

    private MureProcess addAgent(String name, List<String> flags, Map<String, String> environment) {
        MureProcess agent = nodeFactory.createAgent(name, flags, environment);
        agents.put(name, agent);
        return agent;
    }

    /** Replaces an agent with one that has the current join token; does not start it. The agent must not be running. */
    public MureProcess withFreshToken(MureProcess agent) {
        agent.requireDead();
        return addAgent(agent.name());
    }

    /**
     * Simulates the loss of a host's system disk: wipes the agent's data directory, leaves its engine untouched, and
     * joins the agent again.
     */
    public void reinstall(MureProcess agent) {
        agent.kill();
        TestDirectory.empty(directory.subdirectory(agent.name()));
        withFreshToken(agent).start();
    }

    /** Replaces an agent with one that joins the given manager; does not start it. The agent must not be running. */
    public MureProcess withJoinTarget(MureProcess agent, ManagerNode manager) {
        agent.requireDead();
        return addAgent(agent.name(), List.of("--join", manager.address()), Map.of());
    }

    /**
     * Replaces an agent with one configured like the packaged systemd unit; does not start it. The agent must not be
     * running.
     */
    public MureProcess withSystemdSettings(MureProcess agent) {
        agent.requireDead();
        return addAgent(agent.name(), List.of(), Map.of("MURE_STAY_PARENT", "yes", "MURE_KEEP_CONNECTIONS", "1h"));
    }

    public ManagerNode manager(String name) {
        return Optional.ofNullable(managers.get(name)).orElseThrow(() -> unknown("manager", name, managers.keySet()));
    }

    public List<ManagerNode> managers() {
        return List.copyOf(managers.values());
    }

    /** Returns the CLI's {@code --host} value for the agent with this data directory. */
    public String agentHost(String name) {
        return "unix://" + directory.subdirectory(name).resolve("agent.sock");
    }

    public MureProcess agent(String name) {
        return Optional.ofNullable(agents.get(name)).orElseThrow(() -> unknown("agent", name, agents.keySet()));
    }

    public List<MureProcess> agents() {
        return List.copyOf(agents.values());
    }

    public MureClient control() {
        return MureClient.local(managers.values().stream().map(ManagerNode::socket).toList());
    }

    /** Returns a reader that uses whichever manager responds. */
    public ClusterReader reader() {
        return new ClusterReader(managers.values().stream().map(ManagerNode::api).toList());
    }

    /** Returns the value of {@code MURE_HOST} that lists all managers. */
    public String hosts() {
        return managers.values().stream().map(ManagerNode::host).collect(Collectors.joining(","));
    }

    public List<String> endpoints() {
        return managers.values().stream().map(ManagerNode::endpoint).toList();
    }

    public Path certificate() {
        Path file = directory.path().resolve("admin.pem");
        if (!Files.exists(file)) {
            cli().run("swarm", "client-certificate", "--role", "admin", "--output", file.toString(), "lab").succeeded();
        }
        return file;
    }

    public MureCli cli() {
        return cli(hosts());
    }

    /** Returns a CLI with the given {@code MURE_HOST}. */
    public MureCli cli(String hosts) {
        return MureCli.of(distribution, directory.subdirectory("home"), hosts);
    }

    /** Returns the CLI of another distribution, configured with all managers. */
    public MureCli cli(Distribution build) {
        return MureCli.of(build, directory.subdirectory("home"), hosts());
    }

    /** Returns the cluster's directory, which contains {@code logs} and a data directory named after each node. */
    public Path directory() {
        return directory.path();
    }

    public int httpPort() {
        return nodeFactory.httpPorts().http();
    }

    public int httpsPort() {
        return nodeFactory.httpPorts().https();
    }

    public ProcessImages images() {
        return images;
    }

    public TaskControl taskControl() {
        return taskControl;
    }

    /** Returns the process group leaders of the process runtime's running tasks, by task id. */
    public Map<String, SortedSet<Long>> taskProcesses() {
        return SystemProcess.taskLeaders(directory.path());
    }

    public ClusterLogs logs() {
        return new ClusterLogs(processesAndClones());
    }

    public ManagerNode awaitLeader() {
        return Polling.untilPresent("a leader", START_TIMEOUT, this::runningLeader);
    }

    public ManagerNode leader() {
        return awaitLeader();
    }

    private Optional<ManagerNode> runningLeader() {
        // Otherwise the exit of the only manager would be reported as a timeout.
        if (managers.values().stream().noneMatch(manager -> manager.process().isAlive())) {
            throw new LabFailure("no manager is running");
        }
        return reader().nodes().stream().filter(NodeView::getLeader)
                .map(node -> manager(node.getNode().getName()))
                .filter(manager -> manager.process().isAlive())
                .findFirst();
    }

    public ManagerNode follower() {
        ManagerNode leader = awaitLeader();
        return managers.values().stream().filter(manager -> !manager.equals(leader) && manager.process().isAlive())
                .findFirst().orElseThrow();
    }

    /** Waits until every manager is reachable and has applied what the leader has, and every agent is ready. */
    public void awaitReady() {
        Polling.untilNone(START_TIMEOUT, this::firstUnmetCondition);
    }

    private Optional<String> firstUnmetCondition() {
        try {
            return ClusterReadiness.firstUnmetCondition(reader().nodes(), managers.keySet(), agents.keySet())
                    .or(() -> findLaggingManager(reader().cluster().getIndex()));
        } catch (LabFailure e) {
            return Optional.of("the managers (" + e.getMessage() + ")");
        }
    }

    private Optional<String> findLaggingManager(long index) {
        return managers().stream().filter(manager -> manager.reader().staleCluster().getIndex() < index).findFirst()
                .map(manager -> manager.name() + " to apply index " + index);
    }

    public void restore() {
        taskControl.release();
        for (MureProcess process : processes()) {
            if (process.isAlive()) {
                process.resume();
            } else {
                process.start();
            }
        }
        awaitReady();
    }

    /**
     * Resets the cluster to its initial state, provided that the test only used services and killed or paused
     * processes.
     */
    public void reset() {
        removeClones();
        restore();
        control().services().forEach(service -> control().remove(service.getId()));
        Polling.until("the tasks to exit", CONVERGENCE_TIMEOUT,
                () -> reader().tasks().isEmpty() && taskProcesses().isEmpty());
        taskControl.reset();
    }

    /** Returns all managers and then all agents, including stopped ones. */
    public List<MureProcess> processes() {
        return Stream.concat(managers.values().stream().map(ManagerNode::process), agents.values().stream()).toList();
    }

    /** Sends SIGTERM to all managers and agents, and then waits until all have exited. */
    public void terminate() {
        processes().stream().filter(MureProcess::isAlive)
                .forEach(process -> ProcessSignals.send("TERM", process.pid()));
        Polling.until("managers and agents to exit", SHUTDOWN_TIMEOUT,
                () -> processes().stream().noneMatch(MureProcess::isAlive));
    }

    @Override
    public void close() {
        try (network; directory) {
            // Closing the directory would also kill them, but would not wait until their ports are free.
            clones.values().forEach(MureProcess::kill);
            agents.values().forEach(MureProcess::kill);
            managers.values().forEach(ManagerNode::kill);
        }
    }
}
