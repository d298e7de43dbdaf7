package dev.mure.agent;

import dev.mure.agent.dns.DnsServer;
import dev.mure.agent.dns.DnsTable;
import dev.mure.agent.network.HostCommandRunner;
import dev.mure.agent.network.NetworkTable;
import dev.mure.agent.network.NodeNetworks;
import dev.mure.agent.network.PortRules;
import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NetworkAttachments.Attachment;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.AttachedContainerWatcher;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.traffic.IngressProxy;
import dev.mure.v1.Assignment;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Route;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides networking for this node's tasks: overlay addresses, DNS, and the host ports that the engine binds for them.
 */
final class TaskNetworking implements NetworkAccess, RouteListener, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskNetworking.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Long, because each change of the membership requires a new session with the managers. */
    private static final Duration LOOK = Duration.ofMinutes(1);
    private static final Duration FIRST_LOOK = Duration.ofSeconds(5);

    private record Node(TaskRegistry tasks, IngressProxy traffic) {}

    private final NodeNetworks networks;
    private final DnsServer names = new DnsServer();
    /** Empty for an agent that manages no containers, which leaves the host's firewall rules untouched. */
    private final Optional<PortRules> portRules;
    private final Optional<AttachedContainerWatcher> containers;
    private volatile Optional<Node> node = Optional.empty();
    private volatile RouteTable routes = RouteTable.EMPTY;
    private volatile NetworkMembership membership =
            NetworkMembership.newBuilder().setTrouble("the agent has not looked yet").build();
    private final CountDownLatch firstLook = new CountDownLatch(1);
    private final Thread looking = Thread.ofVirtual().name("network-membership").unstarted(this::look);

    /** Creates the components without changing anything on the host. */
    TaskNetworking(Optional<DockerNetworks> engine, String nodeId, Path meshKey) {
        networks = new NodeNetworks(new NodeNetworks.Settings(nodeId, meshKey, this::port),
                HostCommandRunner.ofThisMachine(), engine);
        containers = engine.map(own -> own.containers(NodeNetworks.LABEL, this::name));
        portRules = engine.map(_ -> new PortRules(HostCommandRunner.ofThisMachine(), nodeId,
                networks::isInMesh, () -> node.orElseThrow().traffic));
    }

    private int port() {
        return node.orElseThrow().traffic.port();
    }

    /**
     * Starts polling the network membership. Must be called before any task exists; the task registry cannot be a
     * constructor argument because it depends on this object.
     */
    void begin(TaskRegistry tasks, IngressProxy traffic) throws InterruptedException {
        node = Optional.of(new Node(tasks, traffic));
        looking.start();
        boolean _ = firstLook.await(FIRST_LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void look() {
        try {
            while (true) {
                membership = networks.membership();
                firstLook.countDown();
                networks.awaitNews(LOOK);
            }
        } catch (InterruptedException e) {
            log.debug("Ended");
        }
    }

    @Override
    public CompletableFuture<Void> follow(RouteTable now) {
        routes = now;
        name();
        CompletableFuture<Void> done =
                networks.follow(new NetworkTable(now.mesh(), List.copyOf(now.services().values())));
        portRules.ifPresent(rules -> rules.follow(now));
        return done.thenRun(() -> {
            listen();
            portRules.ifPresent(PortRules::lookAgain);
            if (networks.meshAddress().isPresent()
                    && now.mesh().getNetworksList().stream().anyMatch(one -> one.getNetwork().getAttachable())) {
                containers.ifPresent(AttachedContainerWatcher::start);
            }
        });
    }

    /** Returns the standalone containers in attachable networks; empty while they are unknown. Does not block. */
    Optional<AttachedContainers> containers() {
        return containers.flatMap(AttachedContainerWatcher::current);
    }

    /** Returns the path by which tasks' replies to client addresses reach the agent. */
    TransparentReturnPath answers() {
        return portRules.<TransparentReturnPath>map(rules -> rules).orElse(TransparentReturnPath.NONE);
    }

    /** True if the agent manages port rules but this host cannot provide the transparent return path. */
    boolean lacksAnswers() {
        return portRules.filter(rules -> !rules.canBringAnswers()).isPresent();
    }

    @Override
    public NetworkAttachments attach(Assignment task) throws ContainerRuntimeException, InterruptedException {
        if (node.isPresent()) {
            node.get().traffic.makeWay();
        }
        if (task.getAddressesCount() == 0) {
            return NetworkAttachments.NONE;
        }
        List<Attachment> attachments = new ArrayList<>();
        for (NetworkAddress address : task.getAddressesList()) {
            attachments.add(new Attachment(networks.join(address.getNetworkId(), TIMEOUT), address.getAddress()));
        }
        listen();
        name();
        return new NetworkAttachments(attachments, networks.nameServers());
    }

    /** Prepares a network for a container that is not a task, and returns the engine's name for the network. */
    String ensureBridge(String networkId, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        if (firstLook.getCount() == 0 && !membership.getTrouble().isEmpty()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "this node has no networks: " + membership.getTrouble());
        }
        String name = networks.join(networkId, timeout);
        listen();
        return name;
    }

    private void listen() {
        networks.meshAddress().ifPresent(names::listenAt);
    }

    /**
     * Rebuilds the DNS table. Includes this node's tasks, because they send queries before they appear in any route.
     */
    private synchronized void name() {
        RouteTable now = routes;
        // A container on this node sends queries before it has been reported to the managers.
        List<Route> all = new ArrayList<>(now.services().values());
        containers().ifPresent(own -> all.add(Route.newBuilder().setContainers(own).build()));
        names.follow(DnsTable.of(now.mesh(), all,
                node.map(known -> known.tasks.inNetworks()).orElse(List.of())));
    }

    @Override
    public void missing() {
        networks.lookAtEngine();
    }

    @Override
    public void started() {
        networks.changed();
    }

    /** Returns the network membership that is reported to the cluster. Does not block. */
    NetworkMembership membership() {
        return membership;
    }

    /** Stops accepting connections to published ports, before the agent exits. */
    void closePorts() throws InterruptedException {
        if (node.isPresent()) {
            IngressProxy traffic = node.get().traffic;
            if (portRules.isPresent()) {
                portRules.get().closePorts(traffic::closePorts);
            } else {
                traffic.closePorts();
            }
        }
    }

    /** Removes the networks and port rules from the host, after the node has left and its tasks are gone. */
    void leave() throws InterruptedException {
        networks.leave();
        if (portRules.isPresent()) {
            portRules.get().leave();
        }
    }

    @Override
    public void close() {
        looking.interrupt();
        containers.ifPresent(AttachedContainerWatcher::close);
        names.close();
        portRules.ifPresent(PortRules::close);
        networks.close();
    }
}
