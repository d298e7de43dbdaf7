package dev.mure.agent;

import dev.mure.agent.dockerapi.DockerSocketProxy;
import dev.mure.agent.dockerapi.OverlayNetworks;
import dev.mure.agent.images.DataDisks;
import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.runtime.docker.images.Emulators;
import dev.mure.agent.session.QueryHandler;
import dev.mure.agent.session.SessionClient;
import dev.mure.agent.session.SessionSettings;
import dev.mure.agent.session.StatusOutbox;
import dev.mure.agent.session.WrongClusterException;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.task.SupervisionSettings;
import dev.mure.agent.traffic.IngressProxy;
import dev.mure.agent.traffic.tunnel.TunnelOptions;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.features.FeatureLevel;
import dev.mure.features.MureVersion;
import dev.mure.node.Deadline;
import dev.mure.node.HostName;
import dev.mure.node.Platform;
import dev.mure.node.RandomId;
import dev.mure.node.SystemdNotify;
import dev.mure.node.template.GoDuration;
import dev.mure.trust.CredentialRenewal;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.LeaveCall;
import dev.mure.trust.grpc.EnrolmentRefusedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.ManagerConnection;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import dev.mure.v1.GenericResource;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeStanding;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires up and runs the components of an agent. {@link #run} blocks until it is interrupted or the cluster rejects the
 * node.
 */
final class Agent {

    private static final Logger log = LoggerFactory.getLogger(Agent.class);

    private static final Duration ENGINE_PERIOD = Duration.ofSeconds(2);
    /**
     * Maximum wait for the first engine check. Shorter than the grace period after which the tasks of an absent node
     * are replaced.
     */
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    /** Maximum wait at shutdown for accepted connections that have not reached their task yet. */
    private static final Duration LAST_WAYS = Duration.ofSeconds(3);

    private final String nodeId;
    private final String nodeName;
    private final List<String> join;
    private final AgentEnrolment enrolment;
    private final ContainerRuntime runtime;
    private final Optional<DockerNetworks> engineNetworks;
    private final ClusterFile cluster;
    private final Path meshKey;
    private final int imageLimit;
    private final List<GenericResource> resources;
    private final TunnelOptions door;
    private final Optional<DockerSocketProxy> dockerProxy;
    private final SecureRandom random = new SecureRandom();
    private volatile Optional<IngressProxy> remaining = Optional.empty();

    /**
     * Creates an agent without starting it.
     *
     * @param engineNetworks empty if tasks are not containers
     * @param meshKeyFile file that stores the node's WireGuard key
     * @param imageCleanupPercent disk usage at which unused images are removed; 0 for never
     * @param resources generic resources that the administrator declared to the agent
     * @param dockerProxy empty if this node has no Docker socket
     */
    Agent(AgentEnrolment enrolment, ContainerRuntime runtime, Optional<DockerNetworks> engineNetworks,
            ClusterFile cluster,
            Path meshKey, int imageLimit, List<GenericResource> resources, TunnelOptions door,
            Optional<DockerSocketProxy> dockerProxy) {
        this.enrolment = enrolment;
        this.nodeId = enrolment.nodeId();
        this.nodeName = enrolment.nodeName();
        this.join = enrolment.join();
        this.runtime = runtime;
        this.engineNetworks = engineNetworks;
        this.cluster = cluster;
        this.meshKey = meshKey;
        this.imageLimit = imageLimit;
        this.resources = List.copyOf(resources);
        this.door = door;
        this.dockerProxy = dockerProxy;
    }

    void run() throws WrongClusterException, EnrolmentRefusedException, IOException, InterruptedException {
        SessionSettings settings = SessionSettings.defaults();
        StatusOutbox outbox = new StatusOutbox(settings.linger());
        try (runtime;
                cluster;
                TaskNetworking networks = new TaskNetworking(engineNetworks, nodeId, meshKey);
                TaskRegistry tasks = new TaskRegistry(nodeId, runtime, networks, outbox, SupervisionSettings.defaults(),
                        cluster.record().isSettled(nodeId), () -> cluster.update(record -> record.settled(nodeId)));
                EngineMonitor engine = EngineMonitor.start(runtime, ENGINE_PERIOD);
                ImageCleanup images = new ImageCleanup(imageLimit, runtime.images(),
                        new DataDisks(() -> engine.engine().map(RuntimeDescription::data).orElse(List.of())))) {
            JoinResult joined = enrolment.enter(managers());
            remember(joined);
            tellSystemd();
            NodeTls tls = new NodeTls(joined.credentials());
            SslContext secured = GrpcTls.client(tls);
            SslContext unshown = GrpcTls.unshown(tls);
            TaskStreams streams = new TaskStreams(runtime,
                    () -> new NodeScope(cluster.record().clusterId(), nodeId),
                    address -> ManagerConnection.to(address, secured)
                            .flowControlWindow(TaskStreams.UNREAD_BYTES)
                            .build());
            CredentialRenewal renewal =
                    new CredentialRenewal(enrolment.directory(), tls,
                            request -> byAnyManager(secured, channel -> RenewalCall.on(channel, request)),
                            request -> byAnyManager(unshown, channel -> ReissueCall.on(channel, nodeId, request)),
                            root -> byAnyManager(secured, channel -> {
                                ConfirmationCall.on(channel, root);
                                return root;
                            }), random);
            SwarmLeaver departure = new SwarmLeaver(tasks, ended -> leave(secured, ended),
                    Thread.currentThread()::interrupt);
            engine.awaitFirstLook(ENGINE_TIMEOUT);
            images.start();
            log.info("Node {} ({}) joins by {}", nodeId, nodeName, String.join(", ", join));
            NodeDescription machine = machine();
            IngressProxy traffic = new IngressProxy(nodeId, tls,
                    new LocalTaskDialer(tasks::serving, runtime::endpoint, tasks::portsOfEngine), door,
                    this::managers, networks.answers());
            streams.endLeftovers();
            OverlayNetworks overlays = new OverlayNetworks(networks::ensureBridge);
            SessionClient session = new SessionClient(nodeId, nodeName,
                    () -> description(machine, engine.engine(), traffic, networks), join,
                    cluster,
                    tasks, outbox, new QueryHandler(runtime, streams, tasks), images,
                    new RouteAssembler(traffic, networks, overlays),
                    address -> dial(secured, address), settings, new Random(),
                    standing -> follow(standing, renewal, departure), engine::trouble, networks::containers);
            Thread renewing = Thread.ofVirtual().name("certificate-renewal").start(() -> renewAsLongAsItRuns(renewal));
            remaining = Optional.of(traffic);
            try (streams; AgentAdminServer operators = new AgentAdminServer(enrolment.directory(), departure)) {
                operators.start();
                traffic.start();
                networks.begin(tasks, traffic);
                dockerProxy.ifPresent(
                        proxy -> proxy.start(nodeId, nodeName, traffic::address, () -> cluster.record().managers(),
                                overlays));
                try {
                    runUntilItLeft(session, departure, networks);
                } finally {
                    dockerProxy.ifPresent(DockerSocketProxy::close);
                    networks.closePorts();
                    traffic.finish(LAST_WAYS);
                }
            } finally {
                renewing.interrupt();
            }
        }
    }

    /**
     * Lets the connections that were open when {@link #run} returned finish, for at most the timeout: those to
     * published ports and those of Docker clients.
     */
    void keepConnections(Duration limit) throws InterruptedException {
        Deadline end = Deadline.in(limit);
        if (remaining.isPresent()) {
            try (IngressProxy traffic = remaining.get()) {
                if (traffic.open() > 0) {
                    log.info("Connections to published ports that may go on for {}: {}",
                            GoDuration.print(limit), traffic.open());
                }
                traffic.awaitEnd(limit);
            }
        }
        if (dockerProxy.isPresent()) {
            dockerProxy.get().awaitTermination(end.left());
        }
    }

    /**
     * Reports readiness to systemd: from here on the node is a cluster member, whether or not a manager is reachable.
     */
    private static void tellSystemd() {
        try {
            SystemdNotify.ready();
        } catch (IOException e) {
            log.warn("{}", e.getMessage(), e);
        }
    }

    private void runUntilItLeft(SessionClient session, SwarmLeaver departure, TaskNetworking networks)
            throws WrongClusterException, IOException, InterruptedException {
        try {
            session.run();
        } catch (InterruptedException e) {
            if (!departure.isEmpty()) {
                throw e;
            }
            departure.finish();
            networks.leave();
            enrolment.forget();
            cluster.update(_ -> ClusterRecord.NONE);
            log.info("This node left the swarm");
        }
    }

    /** Acts on the node's desired credentials and on a request to leave the cluster. */
    private static void follow(NodeStanding standing, CredentialRenewal renewal, SwarmLeaver departure) {
        DesiredCredentialsCall.parse(standing).ifPresent(renewal::want);
        if (standing.getLeaving()) {
            departure.begin();
        }
    }

    /**
     * Persists the result of the join, so that managers that do not have the node in their state yet do not serve it.
     * The join addresses are stored as the manager list until a session provides the real one, because the agent may
     * exit before that and be restarted without any.
     */
    private void remember(JoinResult joined) throws WrongClusterException, IOException {
        String clusterId = joined.credentials().identity().clusterId();
        ClusterRecord known = cluster.record();
        if (!known.clusterId().isEmpty() && !known.clusterId().equals(clusterId)) {
            throw new WrongClusterException("the certificate in " + enrolment.directory().path() + " is of cluster "
                    + clusterId + ", the containers of this node belong to cluster " + known.clusterId());
        }
        if (known.clusterId().isEmpty()) {
            cluster.update(record -> record.joined(clusterId).withManagers(join).served(joined.clusterEpoch(),
                    joined.index()));
            cluster.flush();
            log.info("Joined cluster {}", clusterId);
        }
    }

    private static void renewAsLongAsItRuns(CredentialRenewal renewal) {
        try {
            renewal.run();
        } catch (InterruptedException e) {
            log.debug("Ended");
        }
    }

    /** An RPC to a manager. */
    private interface Call<R> {
        R on(Channel channel) throws IOException;
    }

    private <R> R byAnyManager(SslContext secured, Call<R> call) throws IOException {
        List<String> managers = managers();
        ManagedChannel channel = dial(secured, managers.get(random.nextInt(managers.size())));
        try {
            return call.on(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    private LeaveClusterResponse leave(SslContext secured, boolean ended) throws IOException {
        List<String> managers = managers();
        Collections.shuffle(managers, random);
        String why = "none is known";
        for (String manager : managers) {
            try {
                return LeaveCall.on(secured, manager, ended);
            } catch (IOException e) {
                why = manager + " answers " + e.getMessage();
            }
        }
        throw new IOException(why);
    }

    private List<String> managers() {
        Set<String> managers = new LinkedHashSet<>(cluster.record().managers());
        managers.addAll(join);
        return new ArrayList<>(managers);
    }

    /** Returns the part of the node description that is constant while the agent runs. */
    private NodeDescription machine() {
        return NodeDescription.newBuilder()
                .setHostname(HostName.ofThisMachine())
                .setOs(Platform.os())
                .setArchitecture(Platform.architecture())
                .setNanoCpus(MachineResources.nanoCpus())
                .setMemoryBytes(MachineResources.memoryBytes())
                .addAllGenericResources(resources)
                .setMureVersion(MureVersion.OWN)
                .setFeatureLevel(FeatureLevel.OWN)
                .setProcess(RandomId.next(random))
                .build();
    }

    private NodeDescription description(NodeDescription machine, Optional<RuntimeDescription> engine,
            IngressProxy traffic, TaskNetworking networks) {
        NodeDescription.Builder description = machine.toBuilder()
                .setTrafficAddress(traffic.address())
                .addAllClosedPorts(traffic.closedPorts())
                .addAllMissingPortAddresses(traffic.missingPortAddresses())
                .setNetworks(networks.membership());
        if (!traffic.canBorrowAddresses() || networks.lacksAnswers()) {
            description.addIgnored("endpoint.ports.client_address_kept");
        }
        engine.ifPresent(found -> description
                .setRuntime(found.runtime())
                .setEngineVersion(found.version())
                .addAllUnsupported(found.support().unsupported())
                .addAllIgnored(found.support().ignored())
                .setSwarmNodeId(found.swarmNodeId())
                .addAllEngineLabels(found.labels())
                .setPortsAtStart(found.portsAtStart())
                .addAllEmulatedArchitectures(Emulators.OF_KERNEL.architectures())
                .addAllGenericResources(found.resources())
                .setImageCleanupPercent(found.data().isEmpty() ? 0 : imageLimit));
        return description.build();
    }

    private static ManagedChannel dial(SslContext secured, String address) {
        return ManagerConnection.to(address, secured).build();
    }
}
