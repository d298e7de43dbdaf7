package dev.mure.agent;

import com.google.common.collect.Sets;
import dev.mure.agent.dockerapi.DockerSocketProxy;
import dev.mure.agent.dockerapi.OverlayNetworks;
import dev.mure.agent.images.DataDisks;
import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.images.ImagePrefetcher;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.network.HostCommandRunner;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.runtime.docker.images.Emulators;
import dev.mure.agent.session.MachineState;
import dev.mure.agent.session.ManagerOrders;
import dev.mure.agent.session.NodeReports;
import dev.mure.agent.session.QueryHandler;
import dev.mure.agent.session.SessionClient;
import dev.mure.agent.session.SessionSettings;
import dev.mure.agent.session.StatusOutbox;
import dev.mure.agent.session.WrongClusterException;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.agent.storage.FormerNodesFile;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.agent.task.StopRecords;
import dev.mure.agent.task.SupervisionSettings;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.traffic.IngressProxy;
import dev.mure.agent.traffic.ports.HttpPorts;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.agent.traffic.tunnel.TunnelOptions;
import dev.mure.agent.volumes.AgentVolumes;
import dev.mure.features.FeatureLevel;
import dev.mure.features.MureVersion;
import dev.mure.node.Deadline;
import dev.mure.node.HostName;
import dev.mure.node.ManagerUnit;
import dev.mure.node.Platform;
import dev.mure.node.RandomId;
import dev.mure.node.RestartingLoop;
import dev.mure.node.SuccessorState;
import dev.mure.node.SystemdNotify;
import dev.mure.node.template.GoDuration;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CredentialRenewal;
import dev.mure.trust.grpc.BulkWindows;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.ManagerConnection;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
import dev.mure.v1.DesiredNodeState;
import dev.mure.v1.GenericResource;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.NodeDescription;
import io.grpc.ManagedChannel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires up and runs the components of an agent. {@link #run} blocks until it is interrupted or the cluster rejects the
 * node.
 */
final class Agent {

    private static final Logger log = LoggerFactory.getLogger(Agent.class);

    private static final Duration ENGINE_POLL_INTERVAL = Duration.ofSeconds(2);
    /**
     * Maximum wait for the first engine check. Shorter than the grace period after which the tasks of an absent node
     * are replaced.
     */
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    /** Maximum wait at shutdown for accepted connections that have not reached their task yet. */
    private static final Duration PENDING_DIAL_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration FIRST_SESSION_TIMEOUT = Duration.ofSeconds(20);

    private final String nodeId;
    private final String nodeName;
    private final List<String> joinAddresses;
    private final AgentEnrolment enrolment;
    private final ContainerRuntime runtime;
    private final Optional<DockerNetworks> engineNetworks;
    private final ClusterFile cluster;
    private final Path stateDirectory;
    private final int imageCleanupPercent;
    private final List<GenericResource> resources;
    private final TunnelOptions tunnelOptions;
    private final HttpPorts domainPorts;
    private final Optional<DockerSocketProxy> dockerProxy;
    private final Optional<ManagerStarter> managerStarter;
    private final RestartHandover restart;
    private final SecureRandom random = new SecureRandom();
    private final DiskMonitor disks = new DiskMonitor();
    private final HostDevices devices = new HostDevices(Path.of("/"), System::nanoTime);
    private volatile Optional<IngressProxy> ingressToDrain = Optional.empty();
    private volatile Optional<TaskNetworking> networksToStop = Optional.empty();
    private volatile Optional<ShutdownHandover> handover = Optional.empty();

    /**
     * Creates an agent without starting it.
     *
     * @param engineNetworks empty if tasks are not containers
     * @param stateDirectory the directory for the agent's private state
     * @param imageCleanupPercent disk usage at which unused images are removed; 0 for never
     * @param resources generic resources that the administrator declared to the agent
     * @param dockerProxy empty if this node has no Docker socket
     * @param managerUnit empty if the agent does not start the node's manager on promotion
     */
    Agent(AgentEnrolment enrolment, ContainerRuntime runtime, Optional<DockerNetworks> engineNetworks,
            ClusterFile cluster,
            Path stateDirectory, int imageCleanupPercent, List<GenericResource> resources, TunnelOptions tunnelOptions,
            HttpPorts domainPorts, Optional<DockerSocketProxy> dockerProxy, Optional<ManagerUnit> managerUnit,
            RestartHandover restart) {
        this.restart = restart;
        this.enrolment = enrolment;
        this.nodeId = enrolment.nodeId();
        this.nodeName = enrolment.nodeName();
        this.joinAddresses = enrolment.joinAddresses();
        this.runtime = runtime;
        this.engineNetworks = engineNetworks;
        this.cluster = cluster;
        this.stateDirectory = stateDirectory;
        this.imageCleanupPercent = imageCleanupPercent;
        this.resources = List.copyOf(resources);
        this.tunnelOptions = tunnelOptions;
        this.domainPorts = domainPorts;
        this.dockerProxy = dockerProxy;
        this.managerStarter = managerUnit.map(
                unit -> new ManagerStarter(unit, enrolment.directory(), this::managers, HostCommandRunner.onHost()));
    }

    void run() throws WrongClusterException, EnrolmentRejectedException, IOException, InterruptedException {
        if (!restart.hasPredecessor()) {
            runtime.countFailedChecksFrom(Instant.MAX);
        }
        SessionSettings settings = SessionSettings.defaults();
        StatusOutbox outbox = new StatusOutbox(settings.linger());
        try (runtime;
                cluster;
                disks;
                TaskNetworking networks =
                        new TaskNetworking(engineNetworks, nodeId, StateDirectory.meshKeyFile(stateDirectory, nodeId),
                                restart);
                PushedImageStore pushedImages = new PushedImageStore(stateDirectory, runtime.imageLoader());
                SavedLogs savedLogs = SavedLogs.open(stateDirectory,
                        runtime.access(), InstantSource.system());
                TaskRegistry tasks = new TaskRegistry(nodeId, runtime, networks, pushedImages, outbox,
                        SupervisionSettings.defaults(), cluster.record().isCleanedUp(nodeId),
                        () -> cluster.update(record -> record.withCleanedUpNode(nodeId)), Optional.of(savedLogs),
                        disks, StopRecords.open(stateDirectory, disks));
                EngineMonitor engine = EngineMonitor.start(runtime, ENGINE_POLL_INTERVAL);
                ImageCleanup images = new ImageCleanup(imageCleanupPercent, runtime.images(),
                        new DataDisks(engine::dataDirectories));
                ImagePrefetcher prefetcher = new ImagePrefetcher(runtime, pushedImages, tasks::usesImage,
                        new DataDisks(() -> imageDirectories(engine)))) {
            JoinResult joinResult = enrolment.enrol(managers());
            boolean isNewNode = cluster.record().clusterId().isEmpty();
            recordJoin(joinResult);
            if (!isNewNode) {
                notifySystemdReady();
            }
            NodeTls tls = new NodeTls(joinResult.credentials());
            SslContext sslContext = GrpcTls.client(tls);
            ManagerCalls calls = new ManagerCalls(sslContext, this::managers);
            ManagerCalls anonymousCalls = new ManagerCalls(GrpcTls.anonymousClient(tls), this::managers);
            BulkWindows windows = new BulkWindows(TaskStreams.MAX_BULK_STREAMS);
            TaskStreams streams = new TaskStreams(runtime,
                    () -> new NodeScope(cluster.record().clusterId(), nodeId),
                    address -> windows.dial(address, sslContext),
                    Optional.of(savedLogs));
            pushedImages.start(address -> windows.dial(address, sslContext),
                    () -> Sets.union(prefetcher.pushedImages(), tasks.pushedImagesInUse()));
            CredentialRenewal renewal =
                    new CredentialRenewal(enrolment.directory(), tls,
                            request -> calls.callOne(channel -> RenewalCall.send(channel, request)),
                            request -> anonymousCalls.callOne(
                                    channel -> ReissueCall.send(channel, nodeId, request)),
                            root -> calls.callOne(channel -> {
                                ConfirmationCall.send(channel, root);
                                return root;
                            }), random);
            SwarmLeaver leaver = new SwarmLeaver(tasks, request -> leave(calls, request), engine::problem,
                    Thread.currentThread()::interrupt, SwarmLeaver.HANDOVER_TIMEOUT);
            tasks.predecessors().setDepartedNodes(new FormerNodesFile(stateDirectory).read());
            engine.awaitFirstPoll(ENGINE_TIMEOUT);
            images.start();
            disks.start(stateDirectory, engine::dataDirectories, tasks::onDiskHung);
            disks.watchSpace(enrolment.directory().path(), stateDirectory, engine::dataDirectories);
            log.info("Node {} ({}) joining via {}", nodeId, nodeName, String.join(", ", joinAddresses));
            NodeDescription hostDescription = describeHost();
            IngressProxy ingress = new IngressProxy(nodeId, tls,
                    new LocalTaskDialer(tasks::servingContainer, runtime::endpoint,
                            container -> runtime.openConnections(container).map(OpenConnections::procNet),
                            tasks::enginePorts),
                    tunnelOptions, domainPorts, this::managers, networks.returnPath(), restart.sockets());
            streams.killLeftovers();
            AgentVolumes volumes = new AgentVolumes(new NodeScope(cluster.record().clusterId(), nodeId), runtime,
                    stateDirectory, ingress::connectToVolume, outbox::report);
            ingress.acceptVolumeStreams(volumes);
            OverlayNetworks overlays = new OverlayNetworks(networks::ensureBridge);
            NodeReports reports = new NodeReports(nodeName,
                    () -> describeNode(hostDescription, engine.description(), ingress, networks, volumes),
                    engine::problem, networks::containers, runtime::knownVolumes, tasks, images, pushedImages,
                    Optional.of(savedLogs));
            ManagerOrders orders = new ManagerOrders(tasks,
                    new QueryHandler(runtime, streams, pushedImages, volumes, tasks, ingress::countRequests,
                            disks::space),
                    new RouteAssembler(ingress, networks, overlays, restart), images, prefetcher, pushedImages, volumes,
                    Optional.of(savedLogs), desired -> onDesiredState(desired, renewal, leaver));
            SessionClient session = new SessionClient(nodeId, joinAddresses, cluster, outbox, reports, orders,
                    address -> dial(sslContext, address), settings, new Random());
            if (isNewNode) {
                Thread.ofVirtual().name("first-session").start(() -> notifySystemdAfterFirstSession(session));
            }
            Thread dnsWaiter = Thread.ofVirtual().name("first-dns")
                    .start(() -> countFailedChecksOnceDnsListens(session, networks));
            Thread renewalThread = renewal.start(session::ownsNode);
            Optional<Thread> starterThread =
                    managerStarter.map(starter -> Thread.ofVirtual().name("manager-starter")
                            .start(new RestartingLoop(starter::run, log::error)));
            ingressToDrain = Optional.of(ingress);
            networksToStop = Optional.of(networks);
            restart.setProgress(() -> progress(session, networks));
            handover = Optional.of(new ShutdownHandover(calls::handover));
            try (streams; volumes; AgentAdminServer adminServer = new AgentAdminServer(enrolment.directory(), leaver)) {
                volumes.start();
                adminServer.start();
                ingress.start();
                networks.start(tasks, ingress);
                dockerProxy.ifPresent(
                        proxy -> proxy.start(nodeId, nodeName, ingress::tunnelAddress,
                                () -> cluster.record().managers(),
                                overlays, calls::findUsedVolumes));
                try {
                    runUntilLeft(session, leaver, networks, pushedImages, savedLogs, volumes);
                } finally {
                    dockerProxy.ifPresent(DockerSocketProxy::close);
                    if (restart.offer()) {
                        networks.keepServing();
                    } else {
                        networks.closePorts();
                    }
                    ingress.stopAccepting(PENDING_DIAL_TIMEOUT);
                }
            } finally {
                dnsWaiter.interrupt();
                renewalThread.interrupt();
                starterThread.ifPresent(Thread::interrupt);
            }
        }
    }

    private void countFailedChecksOnceDnsListens(SessionClient session, TaskNetworking networks) {
        try {
            boolean _ = session.awaitFirstSession(Duration.ofNanos(Long.MAX_VALUE));
            networks.awaitDns();
            if (!runtime.countsFailedCheck(Instant.now())) {
                runtime.countFailedChecksFrom(Instant.now());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static SuccessorState progress(SessionClient session, TaskNetworking networks) throws InterruptedException {
        if (networks.isListening()) {
            return SuccessorState.LISTENING;
        }
        return session.awaitFirstSession(Duration.ZERO)
                ? SuccessorState.AWAITING_ROUTES
                : SuccessorState.AWAITING_MANAGER;
    }

    /**
     * Closes the sockets that {@link #run} has left open for a restart.
     *
     * @param relieved true if the next agent listens
     */
    void stopServing(boolean relieved) throws InterruptedException {
        networksToStop.orElseThrow().stopServing(relieved);
        ingressToDrain.orElseThrow().stopAccepting(PENDING_DIAL_TIMEOUT);
    }

    /**
     * Lets the connections that were open when {@link #run} returned finish, for at most the timeout: those to
     * published ports and those of Docker clients.
     */
    void drainConnections(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        if (ingressToDrain.isPresent()) {
            try (IngressProxy ingress = ingressToDrain.get()) {
                if (ingress.openConnections() > 0) {
                    log.info("Draining connections to published ports for up to {}; open: {}",
                            GoDuration.format(timeout), ingress.openConnections());
                }
                ingress.awaitDrained(timeout);
            }
        }
        if (dockerProxy.isPresent()) {
            dockerProxy.get().awaitTermination(deadline.remaining());
        }
    }

    /**
     * Reports readiness to systemd: from here on the node is a cluster member, whether or not a manager is reachable.
     */
    private static void notifySystemdReady() {
        try {
            SystemdNotify.notifyReady();
        } catch (IOException e) {
            log.warn("{}", e.getMessage(), e);
        }
    }

    /** {@code mure swarm init} and {@code join} return on this notice, and the next command expects a ready node. */
    private static void notifySystemdAfterFirstSession(SessionClient session) {
        try {
            boolean _ = session.awaitFirstSession(FIRST_SESSION_TIMEOUT);
            notifySystemdReady();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void runUntilLeft(SessionClient session, SwarmLeaver leaver, TaskNetworking networks,
            PushedImageStore pushedImages, SavedLogs savedLogs, AgentVolumes volumes)
            throws WrongClusterException, IOException, InterruptedException {
        try {
            session.run();
        } catch (InterruptedException e) {
            if (!leaver.isDrained()) {
                throw e;
            }
            savedLogs.deleteAll(); // First, so that the removal of the containers saves nothing.
            recordDeparture();
            leaver.finish();
            networks.leave();
            pushedImages.deleteAll();
            volumes.leave();
            enrolment.deleteIdentity();
            cluster.update(_ -> ClusterRecord.NONE);
            log.info("This node left the swarm");
            leaver.markLeft();
        }
    }

    private void recordDeparture() {
        try {
            // A clone's volumes are outdated copies of its original's.
            if (cluster.record().refusedAs(nodeId).isEmpty()) {
                new FormerNodesFile(stateDirectory).add(nodeId);
            }
        } catch (IOException e) {
            log.warn("Cannot record node id {}, which a later join needs to adopt the volumes: {}", nodeId,
                    e.toString());
        }
    }

    /** Acts on the node's desired role and credentials, and on requests to report devices or to leave. */
    private void onDesiredState(DesiredNodeState desired, CredentialRenewal renewal, SwarmLeaver leaver) {
        devices.setRequested(desired.getReportDevices());
        DesiredCredentialsCall.parse(desired).ifPresent(renewal::setDesired);
        managerStarter.ifPresent(starter -> starter.onDesiredState(desired));
        if (desired.getLeaving()) {
            leaver.startLeaving();
        }
    }

    /**
     * Persists the result of the join, so that managers that do not have the node in their state yet do not serve it.
     * The join addresses are stored as the manager list until a session provides the real one, because the agent may
     * exit before that and be restarted without any.
     */
    private void recordJoin(JoinResult joinResult) throws WrongClusterException, IOException {
        String clusterId = joinResult.credentials().identity().clusterId();
        ClusterRecord stored = cluster.record();
        if (!stored.clusterId().isEmpty() && !stored.clusterId().equals(clusterId)) {
            throw new WrongClusterException(
                    "the certificate in " + enrolment.directory().path() + " belongs to cluster "
                            + clusterId + ", but this node's containers belong to cluster " + stored.clusterId());
        }
        if (stored.clusterId().isEmpty()) {
            cluster.update(record -> record.withClusterId(clusterId).withManagers(joinAddresses).withAppliedIndex(
                    joinResult.clusterEpoch(),
                    joinResult.index(), 0));
            cluster.flush();
            log.info("Joined cluster {}", clusterId);
        }
    }

    private LeaveClusterResponse leave(ManagerCalls calls, LeaveClusterRequest request) throws IOException {
        if (!cluster.record().refusedAs(nodeId).isEmpty()) {
            throw new IOException("this machine is a clone, and would make its original leave");
        }
        return calls.leave(request);
    }

    /** Has other nodes take over, for at most the timeout, if the agent is stopped because the machine shuts down. */
    void handOverIfShuttingDown(Duration timeout) throws InterruptedException {
        if (timeout.isPositive() && handover.isPresent() && MachineState.isStopping()) {
            handover.get().run(timeout);
        }
    }

    /** Pushed images are stored in the state directory as well as in the engine. */
    private List<Path> imageDirectories(EngineMonitor engine) {
        return Stream.concat(engine.dataDirectories().stream(), Stream.of(stateDirectory)).toList();
    }

    private List<String> managers() {
        Set<String> managers = new LinkedHashSet<>(cluster.record().managers());
        managers.addAll(joinAddresses);
        return new ArrayList<>(managers);
    }

    /** Returns the part of the node description that is constant while the agent runs. */
    private NodeDescription describeHost() {
        return NodeDescription.newBuilder()
                .setHostname(HostName.local())
                .setOs(Platform.os())
                .setArchitecture(Platform.architecture())
                .setNanoCpus(HostResources.nanoCpus())
                .setMemoryBytes(HostResources.memoryBytes())
                .addAllGenericResources(resources)
                .setMureVersion(MureVersion.CURRENT)
                .setFeatureLevel(FeatureLevel.CURRENT)
                .setHttpPort(domainPorts.http())
                .setHttpsPort(domainPorts.https())
                .setProcess(RandomId.next(random))
                .build();
    }

    private NodeDescription describeNode(NodeDescription hostDescription, Optional<RuntimeDescription> engine,
            IngressProxy ingress, TaskNetworking networks, AgentVolumes volumes) {
        NodeDescription.Builder description = hostDescription.toBuilder()
                .setTrafficAddress(ingress.tunnelAddress())
                .addAllClosedPorts(ingress.closedPorts())
                .addAllMissingPortAddresses(ingress.missingPortAddresses())
                .setVolumeSupport(volumes.support())
                .addAllConditions(networks.conditions())
                .addAllConditions(disks.conditions())
                .setShuttingDown(handover.filter(ShutdownHandover::isAnnounced).isPresent())
                .setNetworks(networks.membership());
        if (!ingress.supportsTransparentProxy() || networks.isReturnPathUnavailable()) {
            description.addIgnored("endpoint.ports.client_address_kept");
        }
        engine.ifPresent(runtimeInfo -> description
                .setRuntime(runtimeInfo.runtime())
                .setEngineVersion(runtimeInfo.version())
                .addAllUnsupported(runtimeInfo.support().unsupported())
                .addAllIgnored(runtimeInfo.support().ignored())
                .setSwarmNodeId(runtimeInfo.swarmNodeId())
                .addAllEngineLabels(runtimeInfo.labels())
                .setPortsAtStart(runtimeInfo.portsAtStart())
                .addAllEmulatedArchitectures(Emulators.SYSTEM.architectures())
                .addAllGenericResources(runtimeInfo.resources())
                .setImageCleanupPercent(runtimeInfo.dataDirectories().isEmpty() ? 0 : imageCleanupPercent));
        engine.map(RuntimeDescription::devices).flatMap(devices::addTo).ifPresent(description::setDevices);
        return description.build();
    }

    private static ManagedChannel dial(SslContext sslContext, String address) {
        return ManagerConnection.channelBuilder(address, sslContext).build();
    }

    /** Detects the CPU and memory capacity of this host. */
    private static final class HostResources {

        private static final Pattern MEM_TOTAL = Pattern.compile("(?m)^MemTotal:\\s+([0-9]+) kB$");

        static long nanoCpus() {
            return Runtime.getRuntime().availableProcessors() * 1_000_000_000L;
        }

        /** Returns the total memory; 0 if unknown. */
        static long memoryBytes() {
            try {
                Matcher matcher = MEM_TOTAL.matcher(Files.readString(Path.of("/proc/meminfo")));
                return matcher.find() ? Long.parseLong(matcher.group(1)) * 1024 : 0;
            } catch (IOException e) {
                return 0;
            }
        }
    }
}
