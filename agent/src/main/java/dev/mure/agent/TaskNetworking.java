package dev.mure.agent;

import dev.mure.agent.dns.DnsRelays;
import dev.mure.agent.dns.DnsServer;
import dev.mure.agent.dns.DnsTable;
import dev.mure.agent.dns.HostResolvers;
import dev.mure.agent.network.ConntrackUsage;
import dev.mure.agent.network.DisconnectedTasks;
import dev.mure.agent.network.HostCommandRunner;
import dev.mure.agent.network.NetworkTable;
import dev.mure.agent.network.NodeNetworks;
import dev.mure.agent.network.PortRules;
import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.network.TunnelMonitor;
import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NetworkAttachments.Attachment;
import dev.mure.agent.runtime.docker.AttachedContainerWatcher;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.traffic.IngressProxy;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Assignment;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.HostCondition;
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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides networking for this node's tasks: overlay addresses, DNS, and the host ports that the engine binds for them.
 */
final class TaskNetworking implements NetworkAccess, RouteListener, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskNetworking.class);

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(30);
    /** Long, because each change of the membership requires a new session with the managers. */
    private static final Duration MEMBERSHIP_POLL_INTERVAL = Duration.ofMinutes(1);
    private static final Duration FIRST_POLL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration FIRST_ROUTES_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration FIREWALL_TIMEOUT = Duration.ofSeconds(2);

    private record Components(TaskRegistry tasks, IngressProxy ingress) {}

    private final NodeNetworks networks;
    private final TunnelMonitor tunnels;
    private final DisconnectedTasks disconnectedTasks = new DisconnectedTasks(this::applyToNetworks);
    private final ConntrackUsage conntrack = new ConntrackUsage(Path.of("/proc"));
    private final RestartHandover restart;
    private final DnsServer dnsServer;
    private final DnsRelays dnsRelays;
    /** Empty for an agent that manages no containers, which leaves the host's firewall rules untouched. */
    private final Optional<PortRules> portRules;
    private final Optional<AttachedContainerWatcher> containers;
    private volatile Optional<Components> components = Optional.empty();
    private volatile RouteTable routes = RouteTable.EMPTY;
    private volatile NetworkMembership membership =
            NetworkMembership.newBuilder().setTrouble("the agent has not checked yet").build();
    private final CountDownLatch firstPoll = new CountDownLatch(1);
    private final CountDownLatch firstRoutesApplied = new CountDownLatch(1);
    private volatile boolean awaitedFirstRoutes;
    private boolean keepsServing;
    private final Thread membershipPoller =
            Thread.ofVirtual().name("network-membership")
                    .unstarted(new RestartingLoop(this::pollMembership, log::error));

    /** Creates the components without changing anything on the host. */
    TaskNetworking(Optional<DockerNetworks> engine, String nodeId, Path meshKeyFile, RestartHandover restart) {
        this.restart = restart;
        dnsServer = new DnsServer(restart.sockets());
        dnsRelays = new DnsRelays(dnsServer::table);
        networks = new NodeNetworks(new NodeNetworks.Settings(nodeId, meshKeyFile, this::meshPort),
                HostCommandRunner.onHost(), engine);
        tunnels = new TunnelMonitor(nodeId);
        containers = engine.map(local -> local.newContainerWatcher(NodeNetworks.NETWORK_ID_LABEL,
                () -> {
                    var _ = updateTables();
                }, dnsRelays::reconcile));
        portRules = engine.map(_ -> new PortRules(HostCommandRunner.onHost(), nodeId,
                networks::isInMesh, () -> components.orElseThrow().ingress));
        portRules.ifPresent(rules -> networks.onKernelChanged(rules::refresh));
    }

    private int meshPort() {
        return components.orElseThrow().ingress.tunnelPort();
    }

    /**
     * Starts polling the network membership. Must be called before any task exists; the task registry cannot be a
     * constructor argument because it depends on this object.
     */
    void start(TaskRegistry tasks, IngressProxy ingress) throws InterruptedException {
        components = Optional.of(new Components(tasks, ingress));
        membershipPoller.start();
        boolean _ = firstPoll.await(FIRST_POLL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void pollMembership() {
        try {
            while (true) {
                NetworkMembership polled = networks.membership();
                membership = polled.getTrouble().isEmpty()
                        ? polled.toBuilder().addAllUsedAddresses(HostResolvers.forContainers()).build()
                        : polled;
                if (membership.getTrouble().isEmpty()) {
                    networks.startMonitoring();
                }
                firstPoll.countDown();
                networks.awaitMembershipChange(MEMBERSHIP_POLL_INTERVAL);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped watching the network membership");
        }
    }

    @Override
    public CompletableFuture<Void> applyRoutes(RouteTable table) {
        CompletableFuture<Void> applied = disconnectedTasks.applyRoutes(table);
        networks.watchDeadNodes(table);
        tunnels.applyRoutes(table);
        portRules.ifPresent(rules -> rules.applyRoutes(table));
        return applied.thenRun(() -> {
            listenForDns();
            firstRoutesApplied.countDown();
            portRules.ifPresent(PortRules::resync);
            if (networks.meshAddress().isPresent()
                    && table.mesh().getNetworksList().stream()
                            .anyMatch(network -> network.getNetwork().getAttachable())) {
                containers.ifPresent(AttachedContainerWatcher::start);
            }
        });
    }

    private CompletableFuture<Void> applyToNetworks(RouteTable table) {
        routes = table;
        return updateTables();
    }

    /** Waits until DNS is about to listen, but only briefly, because the first routes may never be applied. */
    void awaitDns() throws InterruptedException {
        boolean _ = firstRoutesApplied.await(FIRST_ROUTES_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** A session delivers the assignments first, and with them the stops that were decided while no agent ran. */
    @Override
    public void awaitCurrentRoutes() throws InterruptedException {
        if (portRules.isPresent() && !awaitedFirstRoutes) {
            boolean _ = firstRoutesApplied.await(FIRST_ROUTES_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            boolean _ = components.orElseThrow().ingress.awaitPorts();
            awaitedFirstRoutes = true;
        }
        restart.awaitTakeover();
    }

    /** True once DNS and the ports of the first routes are open, or cannot be. Blocks briefly. */
    boolean isListening() throws InterruptedException {
        return firstRoutesApplied.getCount() == 0 && dnsServer.hasBound()
                && components.orElseThrow().ingress.awaitPorts();
    }

    /** Returns the standalone containers in attachable networks; empty while they are unknown. Does not block. */
    Optional<AttachedContainers> containers() {
        return containers.flatMap(AttachedContainerWatcher::current);
    }

    /** Returns the path by which tasks' replies to client addresses reach the agent. */
    TransparentReturnPath returnPath() {
        return portRules.<TransparentReturnPath>map(rules -> rules).orElse(TransparentReturnPath.NONE);
    }

    /** True if the agent manages port rules but this host cannot provide the transparent return path. */
    boolean isReturnPathUnavailable() {
        return portRules.filter(rules -> !rules.supportsReturnPath()).isPresent();
    }

    @Override
    public NetworkAttachments attach(Assignment task) throws ContainerRuntimeException, InterruptedException {
        if (components.isPresent()) {
            components.get().ingress.releaseEnginePorts();
        }
        if (task.getAddressesCount() == 0) {
            return NetworkAttachments.NONE;
        }
        List<Attachment> attachments = new ArrayList<>();
        for (NetworkAddress address : task.getAddressesList()) {
            attachments.add(new Attachment(networks.join(address, JOIN_TIMEOUT), address.getAddress()));
        }
        listenForDns();
        awaitFirewall(updateTables());
        return new NetworkAttachments(attachments, networks.nameServers());
    }

    /** The firewall takes a task with an internal network for confined until it knows the task's other networks. */
    private static void awaitFirewall(CompletableFuture<Void> updated) throws InterruptedException {
        try {
            updated.get(FIREWALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            log.debug("Starting a task before the firewall is up to date", e);
        }
    }

    /** Prepares a network for a container that is not a task, and returns the engine's name for the network. */
    String ensureBridge(String networkId, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        if (firstPoll.getCount() == 0 && !membership.getTrouble().isEmpty()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "this node has no networks: " + membership.getTrouble());
        }
        String name = networks.join(networkId, timeout);
        listenForDns();
        return name;
    }

    private void listenForDns() {
        networks.meshAddress().ifPresent(dnsServer::listenAt);
    }

    /**
     * Rebuilds the tables of DNS and the kernel. Includes this node's tasks, because they send queries before they
     * appear in any route.
     */
    private synchronized CompletableFuture<Void> updateTables() {
        RouteTable table = routes;
        // A container on this node sends queries before it has been reported to the managers.
        List<Route> allRoutes = new ArrayList<>(table.services().values());
        containers().ifPresent(local -> allRoutes.add(Route.newBuilder().setContainers(local).build()));
        DnsTable names = DnsTable.of(table.mesh(), allRoutes,
                components.map(started -> started.tasks.networkedAssignments()).orElse(List.of()));
        dnsServer.setTable(names);
        return networks.apply(NetworkTable.of(table, names.unconfinedAddresses()));
    }

    @Override
    public void onNetworkMissing() {
        networks.resyncEngine();
    }

    @Override
    public void onContainerStarted() {
        networks.onContainersChanged();
    }

    /** Returns the network membership that is reported to the cluster. Does not block. */
    NetworkMembership membership() {
        return membership;
    }

    /** Returns the host's network faults. Does not block. */
    List<HostCondition> conditions() {
        Optional<HostCondition> setupFails =
                networks.lastingError().or(() -> portRules.flatMap(PortRules::lastingError))
                        .map(error -> HostCondition.newBuilder()
                                .setNetworkSetupFails(HostCondition.NetworkSetupFails.newBuilder().setError(error))
                                .build());
        return Stream.concat(networks.conditions().stream(),
                Stream.of(tunnels.condition(), setupFails, conntrack.condition()).flatMap(Optional::stream)).toList();
    }

    /** Stops accepting connections to published ports, before the agent exits. */
    void closePorts() throws InterruptedException {
        if (components.isPresent()) {
            IngressProxy ingress = components.get().ingress;
            if (portRules.isPresent()) {
                portRules.get().closePorts(ingress::closePorts);
            } else {
                ingress.closePorts();
            }
        }
    }

    /** Lets DNS and the ports outlast {@link #close}, with the current routes, until {@link #stopServing}. */
    void keepServing() throws InterruptedException {
        keepsServing = true;
        components.orElseThrow().ingress.retainLocalAddresses();
        if (portRules.isPresent()) {
            portRules.get().runLastPass();
        }
    }

    /** @param relieved true if the next agent listens, so that the kernel need not take over */
    void stopServing(boolean relieved) throws InterruptedException {
        if (relieved) {
            components.orElseThrow().ingress.closePorts();
        } else {
            closePorts();
            networks.failOverDns();
        }
        dnsServer.close();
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
        membershipPoller.interrupt();
        disconnectedTasks.close();
        containers.ifPresent(AttachedContainerWatcher::close);
        dnsRelays.close();
        portRules.ifPresent(PortRules::close);
        tunnels.close();
        networks.close();
        if (!keepsServing) {
            networks.failOverDns();
            dnsServer.close();
        }
    }
}
