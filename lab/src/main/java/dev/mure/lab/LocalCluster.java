package dev.mure.lab;

import dev.mure.client.MureClient;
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
 * Managers {@code m1}, {@code m2} … and agents {@code a1}, {@code a2} … as processes of this machine, in one temporary
 * directory. All of them and their tasks end when it is closed, or with this JVM. One thread at a time may change it.
 */
public final class LocalCluster implements AutoCloseable {

    /** In which everything of a cluster has to have settled after a fault; far above what it takes. */
    public static final Duration SETTLE_LIMIT = Duration.ofSeconds(45);

    private static final Duration START_LIMIT = Duration.ofMinutes(3);
    /** A JVM that makes an AOT cache puts it together when it ends. */
    private static final Duration SHUTDOWN_LIMIT = Duration.ofMinutes(6);

    private final ClusterShape shape;
    private final Distribution distribution;
    private final ClusterFolder directory;
    private final Network network;
    private final Machines machines;
    private final ProcessImages images;
    private final Steering steering;
    private final Map<String, ManagerNode> managers = new LinkedHashMap<>();
    private final Map<String, MureProcess> agents = new LinkedHashMap<>();
    private int lastManager;

    private LocalCluster(ClusterShape shape, AgentRuntime runtime, Network network, Distribution distribution,
            ClusterFolder directory) {
        this.shape = shape;
        this.distribution = distribution;
        this.network = network;
        this.directory = directory;
        this.machines = new Machines(shape, runtime, network, distribution, directory);
        this.images = new ProcessImages(directory.folder("images"), directory.folder("steering"));
        this.steering = new Steering(directory.folder("steering"));
        this.lastManager = shape.managers().size();
    }

    /** Starts a cluster and waits until all of it is ready. */
    public static LocalCluster start(ClusterShape shape, AgentRuntime runtime) {
        return start(shape, runtime, new Network.Loopback());
    }

    /**
     * The same over a network of its own.
     *
     * @param network
     *            closed with the cluster
     */
    public static LocalCluster start(ClusterShape shape, AgentRuntime runtime, Network network) {
        return start(shape, runtime, network, Distribution.ofThisBuild());
    }

    /**
     * The same of another build.
     *
     * @param distribution
     *            of all nodes, and of the command line for good
     */
    public static LocalCluster start(ClusterShape shape, AgentRuntime runtime, Network network,
            Distribution distribution) {
        ClusterFolder directory = ClusterFolder.create("mure-test-");
        try {
            return start(shape, runtime, network, distribution, directory);
        } catch (RuntimeException | LabFailure e) {
            try (network; directory) {
                throw e;
            }
        }
    }

    /** The same in a given directory. If the cluster does not start, directory and network are the caller's to close. */
    public static LocalCluster start(ClusterShape shape, AgentRuntime runtime, Network network,
            Distribution distribution, ClusterFolder directory) {
        LocalCluster cluster = new LocalCluster(shape, runtime, network, distribution, directory);
        try {
            cluster.startAll();
            return cluster;
        } catch (RuntimeException | LabFailure e) {
            throw new LabFailure("the cluster did not start: " + e.getMessage() + cluster.logs().tails(), e);
        }
    }

    private void startAll() {
        ManagerNode first = enlist(newManager(shape.managers().get(0), "--init"));
        first.process().start();
        Polling.until("the first manager", START_LIMIT, () -> {
            first.process().requireAlive();
            return first.listens();
        });
        awaitLeader();
        shape.managers().stream().skip(1)
                .forEach(name -> enlist(newManager(name, "--join", first.address())).process().start());
        shape.agents().forEach(name -> addAgent(name).start());
        Polling.untilNone(START_LIMIT, () -> {
            processes().forEach(MureProcess::requireAlive);
            return missing();
        });
    }

    /** Makes the next manager without starting it. */
    public ManagerNode addManager(String... flags) {
        return enlist(newManager("m" + ++lastManager, flags));
    }

    private ManagerNode enlist(ManagerNode manager) {
        managers.put(manager.name(), manager);
        return manager;
    }

    /** A manager that is gone for good; it must be dead. */
    public void forget(ManagerNode manager) {
        manager.process().requireDead();
        managers.remove(manager.name());
    }

    /** An agent that is gone for good; it must be dead. */
    public void forget(MureProcess agent) {
        agent.requireDead();
        agents.remove(agent.name());
    }

    /** The same manager as it is when a user starts it with other flags. */
    public ManagerNode withFlags(ManagerNode manager, String... flags) {
        return enlist(manager(manager.name(), manager.grpcPort(), manager.raftPort(), flags));
    }

    /** The same manager as it is when a user starts it with another port for gRPC. */
    public ManagerNode withGrpcPort(ManagerNode manager, int port) {
        return enlist(manager(manager.name(), port, manager.raftPort()));
    }

    /** Ends a node's manager as for an upgrade, and starts the same one of another build. */
    public ManagerNode replaceBuild(ManagerNode manager, Distribution build) {
        manager.process().terminate();
        machines.install(manager.name(), build);
        ManagerNode other = withFlags(manager);
        other.process().start();
        return other;
    }

    /** Ends an agent, and starts the same one of another build. Its tasks run on. Waits until it is back. */
    public void replaceBuild(MureProcess agent, Distribution build) {
        String before = session(agent.name());
        machines.install(agent.name(), build);
        MureProcess other = addAgent(agent.name());
        agent.terminate();
        other.start();
        Polling.until("another session of " + agent.name(), START_LIMIT, () -> !session(agent.name()).equals(before));
    }

    private String session(String agent) {
        return reader().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals(agent))
                .map(node -> node.getSession().getId()).findFirst().orElseThrow();
    }

    /** A manager or an agent with a directory of its own that is no part of the cluster, whatever becomes of it; not started. */
    public MureProcess stranger(String program, String name, List<String> flags) {
        return program.equals("manager")
                ? machines.manager(name, FreePorts.next(), FreePorts.next(), flags, Map.of(), name).process()
                : machines.agent(name, flags, Map.of());
    }

    /** A manager on the directory of an agent that waits until their node is made a manager; started, and no part of the cluster yet. */
    public ManagerNode standBy(String agent) {
        ManagerNode standby = newManager(agent, "--standby", "--join", awaitLeader().address());
        standby.process().start();
        return standby;
    }

    /** One of the managers from now on. */
    public void promoted(ManagerNode manager) {
        managers.put(manager.name(), manager);
    }

    /** No manager any more; its process lives on. */
    public void demoted(ManagerNode manager) {
        managers.remove(manager.name());
    }

    private ManagerNode newManager(String name, String... flags) {
        return manager(name, FreePorts.next(), FreePorts.next(), flags);
    }

    private ManagerNode manager(String name, int grpcPort, int raftPort, String... flags) {
        boolean joins = List.of(flags).contains("--join") && !List.of(flags).contains("--standby");
        return machines.manager(name, grpcPort, raftPort, List.of(flags),
                joins ? token(CertificateRole.CERTIFICATE_ROLE_MANAGER) : Map.of(),
                agents.containsKey(name) ? name + "-manager" : name);
    }

    /** As a variable, since other users of the machine see a command line. */
    private Map<String, String> token(CertificateRole role) {
        return Map.of("MURE_JOIN_TOKEN", reader().joinToken(role));
    }

    /** Sets the clocks of all nodes, also of those that come later, where they have their own, as {@link SteppedClock#step}. */
    public void stepClocks(Duration offset) {
        machines.stepClocks(offset);
    }

    /** The disk of a manager, where the managers have small ones. */
    public SmallDisk disk(ManagerNode manager) {
        return machines.disk(manager.name());
    }

    /** The clock of a manager, where the managers have their own. */
    public SteppedClock clock(ManagerNode manager) {
        return clock(manager.name());
    }

    /** The clock of any node, where nodes have their own. */
    public SteppedClock clock(String node) {
        requireNode(node);
        return machines.clock(node);
    }

    /** From now on nothing passes between these nodes and those, by their names. */
    public void cut(Collection<String> these, Collection<String> those) {
        Stream.concat(these.stream(), those.stream()).forEach(this::requireNode);
        if (!Collections.disjoint(these, those)) {
            throw new IllegalArgumentException("no node can be on both sides of a cut: " + these + " from " + those);
        }
        these.forEach(one -> those.forEach(other -> network.separate(one, other)));
    }

    /** From now on nothing passes between a manager's node and any other. */
    public void cut(ManagerNode manager) {
        cut(List.of(manager.name()), names().stream().filter(name -> !name.equals(manager.name())).toList());
    }

    /** Everybody reaches everybody, disks have room and clocks are right. For processes there is {@link #restore}. */
    public void heal() {
        network.heal();
        machines.mend();
    }

    private List<String> names() {
        return processes().stream().map(MureProcess::name).distinct().toList();
    }

    private void requireNode(String name) {
        if (!names().contains(name)) {
            throw unknown("node", name, names());
        }
    }

    private static NoSuchElementException unknown(String kind, String name, Collection<String> known) {
        return new NoSuchElementException("no " + kind + " " + name + " among " + known);
    }

    /** One more agent; waits until it is ready. */
    public void join(String agent) {
        addAgent(agent).start();
        awaitComplete();
    }

    private MureProcess addAgent(String name) {
        String all = managers.values().stream().map(ManagerNode::address).collect(Collectors.joining(","));
        return addAgent(name, List.of("--join", all), token(CertificateRole.CERTIFICATE_ROLE_WORKER));
    }

    private MureProcess addAgent(String name, List<String> flags, Map<String, String> variables) {
        MureProcess agent = machines.agent(name, flags, variables);
        agents.put(name, agent);
        return agent;
    }

    /** The same agent as it is when a user starts it with the join token of today. It must be dead. */
    public MureProcess withFreshToken(MureProcess agent) {
        agent.requireDead();
        return addAgent(agent.name());
    }

    /** A machine lost its system disk with the agent's directory; its engine still has all. It joins anew. */
    public void installAnew(MureProcess agent) {
        agent.kill();
        TestFolder.empty(directory.folder(agent.name()));
        withFreshToken(agent).start();
    }

    /** The same agent as it is when a user starts it with the address of another manager. It must be dead. */
    public MureProcess sentTo(MureProcess agent, ManagerNode manager) {
        agent.requireDead();
        return addAgent(agent.name(), List.of("--join", manager.address()), Map.of());
    }

    /** The same agent as the unit of the packages starts it. It must be dead. */
    public MureProcess asService(MureProcess agent) {
        agent.requireDead();
        return addAgent(agent.name(), List.of(), Map.of("MURE_STAY_PARENT", "yes", "MURE_KEEP_CONNECTIONS", "1h"));
    }

    /** A manager by its name. */
    public ManagerNode manager(String name) {
        return Optional.ofNullable(managers.get(name)).orElseThrow(() -> unknown("manager", name, managers.keySet()));
    }

    /** All managers, dead ones too. */
    public List<ManagerNode> managers() {
        return List.copyOf(managers.values());
    }

    /** What the command line takes as {@code --host} to reach the agent with that data directory. */
    public String agentHost(String name) {
        return "unix://" + directory.folder(name).resolve("agent.sock");
    }

    /** An agent by its name. */
    public MureProcess agent(String name) {
        return Optional.ofNullable(agents.get(name)).orElseThrow(() -> unknown("agent", name, agents.keySet()));
    }

    /** All agents, dead ones too. */
    public List<MureProcess> agents() {
        return List.copyOf(agents.values());
    }

    /** The Control API at the socket of whichever manager answers. It need not be closed. */
    public MureClient control() {
        return MureClient.local(managers.values().stream().map(ManagerNode::socket).toList());
    }

    /** Reads from whichever manager answers. */
    public ClusterReader reader() {
        return new ClusterReader(managers.values().stream().map(ManagerNode::door).toList());
    }

    /** The value of {@code MURE_HOST} that names all managers. */
    public String hosts() {
        return managers.values().stream().map(ManagerNode::host).collect(Collectors.joining(","));
    }

    /** The {@link ManagerNode#endpoint} of each manager. */
    public List<String> endpoints() {
        return managers.values().stream().map(ManagerNode::endpoint).toList();
    }

    /** A file with a client certificate that may do everything. To make it, at the first call, takes a leader. */
    public Path certificate() {
        Path file = directory.path().resolve("admin.pem");
        if (!Files.exists(file)) {
            cli().run("swarm", "client-certificate", "--role", "admin", "--output", file.toString(), "lab").succeeded();
        }
        return file;
    }

    /** The command line, told of all managers. */
    public MureCli cli() {
        return cli(hosts());
    }

    /** The command line with an own {@code MURE_HOST}. */
    public MureCli cli(String hosts) {
        return MureCli.of(distribution, directory.folder("home"), hosts);
    }

    /** The command line of another build, told of all managers. */
    public MureCli cli(Distribution build) {
        return MureCli.of(build, directory.folder("home"), hosts());
    }

    /** Has a data directory for each node, by its name, and {@code logs}. */
    public Path folder() {
        return directory.path();
    }

    /** What agents can run as plain processes. */
    public ProcessImages images() {
        return images;
    }

    /** Steers the tasks of the steered images. */
    public Steering steering() {
        return steering;
    }

    /** What runs of the process runtime's tasks: by task id the processes that lead a group. */
    public Map<String, SortedSet<Long>> taskProcesses() {
        return TaskProcesses.under(directory.path());
    }

    /** The logs of all processes, for the report about a failure. */
    public ClusterLogs logs() {
        return new ClusterLogs(processes());
    }

    /** The manager that leads, once one of the living does. */
    public ManagerNode awaitLeader() {
        return Polling.untilPresent("a leader", START_LIMIT, this::livingLeader);
    }

    /** As {@link #awaitLeader}, for where nothing has happened that there is to wait for. */
    public ManagerNode leader() {
        return awaitLeader();
    }

    private Optional<ManagerNode> livingLeader() {
        // Else the end of the only manager would be told as a timeout.
        if (managers.values().stream().noneMatch(manager -> manager.process().isAlive())) {
            throw new LabFailure("no manager runs");
        }
        return reader().nodes().stream().filter(NodeView::getLeader)
                .map(node -> manager(node.getNode().getName()))
                .filter(manager -> manager.process().isAlive())
                .findFirst();
    }

    /** A manager that runs and does not lead. */
    public ManagerNode follower() {
        ManagerNode leader = awaitLeader();
        return managers.values().stream().filter(manager -> !manager.equals(leader) && manager.process().isAlive())
                .findFirst().orElseThrow();
    }

    /** Waits until every manager is reachable and has applied what the leader has, and every agent is ready. */
    public void awaitComplete() {
        Polling.untilNone(START_LIMIT, this::missing);
    }

    private Optional<String> missing() {
        return Completeness.missing(reader(), managers(), agents.keySet());
    }

    /** Makes it whole again after a test that left it hurt. */
    public void restore() {
        steering.release();
        for (MureProcess process : processes()) {
            if (process.isAlive()) {
                process.resume();
            } else {
                process.start();
            }
        }
        awaitComplete();
    }

    /** Makes it as it was at first for whoever did no more than use services and hurt processes. */
    public void clear() {
        restore();
        control().services().forEach(service -> control().remove(service.getId()));
        Polling.until("the tasks to end", SETTLE_LIMIT, () -> reader().tasks().isEmpty() && taskProcesses().isEmpty());
        steering.reset();
    }

    /** All managers and then all agents, dead ones too. */
    public List<MureProcess> processes() {
        return Stream.concat(managers.values().stream().map(ManagerNode::process), agents.values().stream()).toList();
    }

    /** Asks all managers and agents at once to end, and waits for that. */
    public void terminate() {
        processes().stream().filter(MureProcess::isAlive)
                .forEach(process -> ProcessSignals.send("TERM", process.pid()));
        Polling.until("managers and agents to end", SHUTDOWN_LIMIT,
                () -> processes().stream().noneMatch(MureProcess::isAlive));
    }

    @Override
    public void close() {
        try (network; directory) {
            // The directory would kill them too, but not wait until their ports are free.
            agents.values().forEach(MureProcess::kill);
            managers.values().forEach(ManagerNode::kill);
        }
    }
}
