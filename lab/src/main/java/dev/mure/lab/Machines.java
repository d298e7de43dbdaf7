package dev.mure.lab;

import dev.mure.lab.ClusterShape.Equipment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What each node of a cluster has of its own (directory, host, build, disk, clock), and the command lines that follow from it. */
final class Machines {

    private final ClusterShape shape;
    private final AgentRuntime runtime;
    private final Network network;
    private final Distribution distribution;
    private final ClusterFolder directory;
    private final Map<String, SmallDisk> disks = new HashMap<>();
    private final Map<String, SteppedClock> clocks = new HashMap<>();
    /** Of the nodes that run another one than at first. */
    private final Map<String, Distribution> builds = new HashMap<>();
    private Duration clockOffset = Duration.ZERO;

    Machines(ClusterShape shape, AgentRuntime runtime, Network network, Distribution distribution,
            ClusterFolder directory) {
        this.shape = shape;
        this.runtime = runtime;
        this.network = network;
        this.distribution = distribution;
        this.directory = directory;
    }

    /** A manager that is not started. */
    ManagerNode manager(String node, int grpcPort, int raftPort, List<String> flags, Map<String, String> variables,
            String log) {
        Path dataDir = directory.folder(node);
        if (shape.equipment().contains(Equipment.SMALL_DISK) && !disks.containsKey(node)) {
            disks.put(node, SmallDisk.mount(dataDir));
        }
        String address = network.host(node).address();
        network.serve(node, grpcPort);
        network.serve(node, raftPort);
        List<String> all = new ArrayList<>(List.of("--advertise", address, "--grpc-port", Integer.toString(grpcPort),
                "--raft-port", Integer.toString(raftPort)));
        all.addAll(shape.managerFlags());
        all.addAll(flags);
        return new ManagerNode(process("manager", node, all, variables, log), dataDir, address, grpcPort, raftPort);
    }

    /** An agent that is not started. */
    MureProcess agent(String node, List<String> flags, Map<String, String> variables) {
        List<String> all = new ArrayList<>(runtime.flags(node, directory.folder("images")));
        all.addAll(flags);
        return process("agent", node, all, variables, node + "-agent");
    }

    private MureProcess process(String program, String node, List<String> flags, Map<String, String> variables,
            String log) {
        Distribution build = builds.getOrDefault(node, distribution);
        List<String> command = new ArrayList<>(network.host(node).launcher());
        if (shape.equipment().contains(Equipment.SESSION)) {
            command.add("setsid");
        }
        command.addAll(List.of(build.launcher().toString(), program, "--data-dir", directory.folder(node).toString(),
                "--name", node));
        command.addAll(flags);
        Map<String, String> environment = new HashMap<>(build.environment());
        if (shape.equipment().contains(Equipment.CLOCK)) {
            environment.putAll(clock(node).environment());
        }
        environment.putAll(variables);
        return new MureProcess(node, command, environment, directory.folder("logs").resolve(log + ".log"), directory::start);
    }

    /** For the processes of that node that are made from now on. */
    void install(String node, Distribution build) {
        builds.put(node, build);
    }

    SmallDisk disk(String manager) {
        return Optional.ofNullable(disks.get(manager)).orElseThrow(
                () -> new LabFailure(manager + " has no disk of its own: to mount one needs root"));
    }

    SteppedClock clock(String node) {
        requireClocks();
        return clocks.computeIfAbsent(node,
                name -> SteppedClock.of(directory.folder("clocks").resolve(name), clockOffset));
    }

    void stepClocks(Duration offset) {
        requireClocks();
        clockOffset = offset;
        clocks.values().forEach(clock -> clock.step(offset));
    }

    private void requireClocks() {
        if (!shape.equipment().contains(Equipment.CLOCK)) {
            throw new LabFailure("these nodes have no clocks of their own, which need amd64 or aarch64 and a "
                    + ClusterFolder.PARENT + " without noexec");
        }
    }

    /** All disks have room, and all clocks are right. */
    void mend() {
        disks.values().forEach(SmallDisk::free);
        if (!clocks.isEmpty()) {
            stepClocks(Duration.ZERO);
        }
    }
}
