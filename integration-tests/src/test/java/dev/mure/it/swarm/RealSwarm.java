package dev.mure.it.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * A Docker Swarm of private engines, a manager and its workers, on the hosts of a cluster's agents. It is shut down
 * together with that cluster.
 */
public final class RealSwarm {

    public static final String MANAGER = "a1";
    public static final String WORKER = "a2";

    private final List<String> workers;
    private final EngineHosts hosts;

    public RealSwarm() {
        this(List.of(WORKER));
    }

    public RealSwarm(List<String> workers) {
        this.workers = workers;
        this.hosts = new EngineHosts(nodes().toArray(String[]::new));
    }

    public List<String> nodes() {
        return Stream.concat(Stream.of(MANAGER), workers.stream()).toList();
    }

    public DockerEngine engine(String node) {
        return hosts.engine(node);
    }

    /** Starts the engines, forms the swarm, and returns the runtime for the agents. */
    public AgentRuntime start() {
        AgentRuntime runtime = hosts.start();
        try {
            nodes().forEach(hosts::shareMounts);
            String address = network().host(MANAGER).address();
            // A long heartbeat period, so that a busy host does not get a node marked down.
            docker("swarm init --dispatcher-heartbeat 30s --advertise-addr " + address);
            String token = docker("swarm join-token -q worker");
            workers.forEach(worker -> docker(worker, "swarm join --token " + token + " " + address));
            return runtime;
        } catch (AssertionError | RuntimeException e) {
            network().close();
            throw e;
        }
    }

    public Network network() {
        return hosts.network();
    }

    /** Returns the address of a node's engine. */
    public String address(String node) {
        return "unix://" + hosts.engine(node).socket();
    }

    /** Runs the Docker CLI against the manager, with space-separated arguments. */
    public String docker(String commandLine) {
        return docker(MANAGER, commandLine);
    }

    String docker(String node, String commandLine) {
        return run(List.of(DockerEngine.client().toString(), "--host", address(node)), commandLine);
    }

    public String nodeId(String node) {
        return docker(node, "info --format {{.Swarm.NodeID}}");
    }

    /** Sends a command from an external host to the Redis on a node's port, and returns the reply. */
    public String redis(String node, int port, String commandLine) {
        return run(network().host("visitors").launcher(),
                "timeout 10 redis-cli -h " + network().host(node).address() + " -p " + port + " " + commandLine);
    }

    /** Waits until the services have the given replica counts, such as {@code web=2/2}. */
    public void awaitServices(String... replicas) {
        CommandWaits.awaiting("the services of the swarm").atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(services()).contains(replicas));
    }

    List<String> services() {
        return docker("service ls --format {{.Name}}={{.Replicas}}").lines().toList();
    }

    /** Starts {@code mure import} for this swarm. */
    public RunningCli startImport(MureCli mure, String... arguments) {
        return mure.start(Stream.concat(Stream.of("import", "--from", address(MANAGER)), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private static String run(List<String> program, String commandLine) {
        return SystemCommand.run(Stream.concat(program.stream(), Stream.of(commandLine.split(" "))).toList());
    }
}
