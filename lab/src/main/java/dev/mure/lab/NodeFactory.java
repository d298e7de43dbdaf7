package dev.mure.lab;

import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.internal.ClusterHttpPorts;
import dev.mure.lab.internal.LoopDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Creates the processes of a cluster's nodes. Holds the resources of each node (directory, host, distribution, disk,
 * clock) and derives the command lines from them.
 */
final class NodeFactory {

    /** The configuration of a manager or agent, which its clones share. */
    private record Launch(String program, String node, List<String> flags, Map<String, String> environment) {}

    /** Linux routes all of 127.0.0.0/8 to the loopback interface. */
    private static final String CLONE_SUBNET = "127.78.0.";

    private final ClusterShape shape;
    private final AgentRuntime runtime;
    private final Network network;
    private final Distribution distribution;
    private final ClusterDirectory directory;
    private final ClusterHttpPorts httpPorts;
    private final Map<String, SmallDisk> disks = new HashMap<>();
    private final Map<String, LoopDisk> fileSystems = new HashMap<>();
    private final Map<String, SteppedClock> clocks = new HashMap<>();
    /** The distributions of nodes that no longer run the initial one. */
    private final Map<String, Distribution> distributionOverrides = new HashMap<>();
    /** The latest configuration of each node's manager, or else of its agent. */
    private final Map<String, Launch> launches = new HashMap<>();
    private int cloneCount;
    private Duration clockOffset = Duration.ZERO;

    NodeFactory(ClusterShape shape, AgentRuntime runtime, Network network, Distribution distribution,
            ClusterDirectory directory) {
        this.shape = shape;
        this.runtime = runtime;
        this.network = network;
        this.distribution = distribution;
        this.directory = directory;
        this.httpPorts = ClusterHttpPorts.choose(distribution, network);
    }

    ClusterHttpPorts httpPorts() {
        return httpPorts;
    }

    /** Creates a manager without starting it. */
    ManagerNode createManager(String node, int grpcPort, int raftPort, List<String> flags,
            Map<String, String> extraEnvironment,
            String logName) {
        Path dataDir = directory.subdirectory(node);
        mountFileSystem(node);
        if (shape.equipment().contains(Equipment.SMALL_DISK) && !disks.containsKey(node)) {
            disks.put(node, SmallDisk.mount(dataDir));
        }
        String address = network.host(node).address();
        network.serve(node, grpcPort);
        network.serve(node, raftPort);
        List<String> allFlags =
                new ArrayList<>(List.of("--advertise", address, "--grpc-port", Integer.toString(grpcPort),
                        "--raft-port", Integer.toString(raftPort)));
        allFlags.addAll(shape.managerFlags());
        allFlags.addAll(flags);
        return new ManagerNode(createProcess(new Launch("manager", node, allFlags, extraEnvironment), logName), dataDir,
                address,
                grpcPort, raftPort);
    }

    /** Creates an agent without starting it. */
    MureProcess createAgent(String node, List<String> flags, Map<String, String> extraEnvironment) {
        mountFileSystem(node);
        List<String> allFlags = new ArrayList<>(runtime.flags(node, directory.subdirectory("images")));
        allFlags.addAll(flags);
        return createProcess(new Launch("agent", node, allFlags, extraEnvironment), node + "-agent");
    }

    /** Creates the clone of a node on a new host, without starting it. */
    MureProcess createClone(String node, String host) {
        Launch original = Objects.requireNonNull(launches.get(node));
        List<String> flags = new ArrayList<>(original.flags());
        if (original.program().equals("manager") && !network.hasSeparateHosts()) {
            // Like another machine, the clone has the original's ports at an address of its own.
            flags.addAll(List.of("--listen", CLONE_SUBNET + (cloneCount++ % 254 + 1)));
        }
        return createProcess(new Launch(original.program(), node, flags, original.environment()), host, host);
    }

    private MureProcess createProcess(Launch launch, String logName) {
        launches.merge(launch.node(), launch,
                (old, latest) -> old.program().equals("manager") && latest.program().equals("agent") ? old : latest);
        return createProcess(launch, launch.node(), logName);
    }

    private MureProcess createProcess(Launch launch, String host, String logName) {
        Distribution nodeDistribution = distributionOverrides.getOrDefault(launch.node(), distribution);
        List<String> command = new ArrayList<>(network.host(host).launcher());
        if (shape.equipment().contains(Equipment.SESSION)) {
            command.add("setsid");
        }
        command.addAll(List.of(nodeDistribution.launcher().toString(), launch.program(), "--data-dir",
                directory.subdirectory(host).toString(),
                "--name", launch.node()));
        command.addAll(launch.flags());
        Map<String, String> environment = new HashMap<>(httpPorts.environment());
        if (!network.hasSeparateHosts()) {
            environment.put("MURE_HTTP_ADDR", "127.0.0.1");
        }
        // The host's disk is not part of the lab.
        environment.put("MURE_DISK_SPACE_CHECK", "off");
        environment.putAll(nodeDistribution.environment());
        if (shape.equipment().contains(Equipment.CLOCK)) {
            environment.putAll(clock(host).environment());
        }
        environment.putAll(launch.environment());
        return new MureProcess(host, command, environment, directory.subdirectory("logs").resolve(logName + ".log"),
                directory::start);
    }

    /** Sets the distribution for the node's processes that are created from now on. */
    void install(String node, Distribution nodeDistribution) {
        distributionOverrides.put(node, nodeDistribution);
    }

    SmallDisk disk(String manager) {
        return Optional.ofNullable(disks.get(manager)).orElseThrow(
                () -> new LabFailure(manager + " has no disk of its own: mounting one requires root"));
    }

    SteppedClock clock(String node) {
        requireClocks();
        return clocks.computeIfAbsent(node,
                name -> SteppedClock.of(directory.subdirectory("clocks").resolve(name), clockOffset));
    }

    void stepClocks(Duration offset) {
        requireClocks();
        clockOffset = offset;
        clocks.values().forEach(clock -> clock.step(offset));
    }

    private void requireClocks() {
        if (!shape.equipment().contains(Equipment.CLOCK)) {
            throw new LabFailure("these nodes have no clocks of their own, which need amd64 or aarch64 and a "
                    + ClusterDirectory.PARENT + " without noexec");
        }
    }

    /** Frees all disks and resets all clocks. */
    void clearFaults() {
        fileSystems.values().forEach(LoopDisk::resume);
        disks.values().forEach(SmallDisk::free);
        if (!clocks.isEmpty()) {
            stepClocks(Duration.ZERO);
        }
    }

    private void mountFileSystem(String node) {
        if (shape.equipment().contains(Equipment.FILE_SYSTEM) && !fileSystems.containsKey(node)) {
            fileSystems.put(node, LoopDisk.mount(directory.subdirectory(node), SmallDisk.SIZE_BYTES));
            disks.put(node, new SmallDisk(directory.subdirectory(node)));
        }
    }

    LoopDisk fileSystem(String node) {
        return Optional.ofNullable(fileSystems.get(node))
                .orElseThrow(() -> new LabFailure(node + " has no file system of its own"));
    }
}
