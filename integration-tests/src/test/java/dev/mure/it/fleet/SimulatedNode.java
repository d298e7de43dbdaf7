package dev.mure.it.fleet;

import com.google.protobuf.ByteString;
import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.images.ImagePrefetcher;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.session.ManagerOrders;
import dev.mure.agent.session.NodeReports;
import dev.mure.agent.session.QueryHandler;
import dev.mure.agent.session.SessionClient;
import dev.mure.agent.session.SessionSettings;
import dev.mure.agent.session.StatusOutbox;
import dev.mure.agent.session.WrongClusterException;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.agent.task.SupervisionSettings;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.volumes.AgentVolumes;
import dev.mure.features.FeatureLevel;
import dev.mure.node.DataDirectory;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.ManagerConnection;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.RequestsCounted;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

/** A worker with its own certificate, connection and session, which managers cannot distinguish from a real host. */
final class SimulatedNode implements AutoCloseable {

    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(5);

    private final String name;
    private final NoOpRuntime runtime;
    private final Thread thread;
    private final AtomicLong attempts = new AtomicLong();
    private final LongAdder routeMessages = new LongAdder();
    private volatile boolean dead;
    private volatile Optional<Connection> session = Optional.empty();
    /** If present, all other managers are unreachable. */
    private volatile Optional<String> onlyManager = Optional.empty();

    private record Connection(String manager, ClientCall<?, ?> call) {}

    /** Joins the cluster and runs a session until closed. */
    SimulatedNode(String name, Path directory, JoinToken token, List<String> managers, InetSocketAddress taskPort) {
        this.name = name;
        runtime = new NoOpRuntime(taskPort);
        thread = Thread.ofVirtual().name(name).start(() -> {
            try {
                run(DataDirectory.open(directory), token, managers);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (IOException | EnrolmentRejectedException | WrongClusterException e) {
                throw new IllegalStateException(name + " has ended", e);
            }
        });
    }

    private void run(DataDirectory directory, JoinToken token, List<String> managers)
            throws IOException, EnrolmentRejectedException, WrongClusterException, InterruptedException {
        Random random = new Random();
        String id = directory.nodeId(random);
        JoinResult joined = new JoinRequest(directory, id, name, Optional.of(NodeRole.WORKER), token, managers)
                .join(JOIN_TIMEOUT);
        String clusterId = joined.credentials().identity().clusterId();
        SslContext tls = GrpcTls.client(new NodeTls(joined.credentials()));
        Function<String, ManagedChannel> dialer = address -> dial(address, tls);
        SessionSettings settings = SessionSettings.defaults();
        StatusOutbox outbox = new StatusOutbox(settings.linger());
        NodeDescription description = description();
        try (ClusterFile cluster = ClusterFile.open(directory.resolve("agent"), id);
                TaskRegistry tasks =
                        new TaskRegistry(id, runtime, _ -> NetworkAttachments.NONE, outbox,
                                SupervisionSettings.defaults());
                TaskStreams streams = new TaskStreams(runtime, () -> new NodeScope(clusterId, id), dialer);
                PushedImageStore pushedImages = new PushedImageStore(directory.resolve("agent"), runtime.imageLoader());
                ImagePrefetcher prefetcher = new ImagePrefetcher(runtime, pushedImages, tasks::usesImage, () -> 0);
                ImageCleanup images = new ImageCleanup(0, runtime.images(), () -> 0)) {
            cluster.update(
                    record -> record.withClusterId(clusterId).withAppliedIndex(joined.clusterEpoch(), joined.index(),
                            0));
            AgentVolumes volumes = new AgentVolumes(new NodeScope(clusterId, id), runtime, directory.resolve("agent"),
                    (_, _) -> new CompletableFuture<>(), outbox::report);
            NodeReports reports =
                    new NodeReports(name, () -> description, () -> "", Optional::empty, Optional::empty, tasks, images,
                            pushedImages, Optional.empty());
            ManagerOrders orders = new ManagerOrders(tasks,
                    new QueryHandler(runtime, streams, pushedImages, volumes, tasks,
                            _ -> RequestsCounted.getDefaultInstance(), List::of),
                    new RouteAssembler(), images, prefetcher, pushedImages, volumes, Optional.empty(), _ -> {});
            new SessionClient(id, managers, cluster, outbox, reports, orders, dialer, settings, random).run();
        }
    }

    /** Includes a traffic address, although it is never dialed, because only nodes that have one receive routes. */
    private NodeDescription description() {
        return NodeDescription.newBuilder()
                .setHostname(name)
                .setOs("linux")
                .setArchitecture("x86_64")
                .setNanoCpus(8_000_000_000L)
                .setMemoryBytes(32L << 30)
                .setRuntime(runtime.describe().runtime())
                .setFeatureLevel(FeatureLevel.CURRENT)
                .setTrafficAddress("127.0.0.1:1")
                .setHttpPort(80)
                .setHttpsPort(443)
                .setNetworks(NetworkMembership.newBuilder().setMtu(1_420)
                        .setPublicKey(ByteString.copyFromUtf8("%32s".formatted(name))))
                .build();
    }

    private ManagedChannel dial(String address, SslContext tls) {
        while (dead && !Thread.currentThread().isInterrupted()) {
            LockSupport.park();
        }
        ManagedChannel channel =
                ManagerConnection.channelBuilder(address, tls).intercept(new SessionInterceptor(address)).build();
        return onlyManager.orElse(address).equals(address) ? channel : channel.shutdownNow();
    }

    /** Tracks the session, and drops its messages once the node is dead. */
    private final class SessionInterceptor implements ClientInterceptor {

        private final String manager;

        SessionInterceptor(String manager) {
            this.manager = manager;
        }

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            if (!method.getFullMethodName().equals(DispatchGrpc.getConnectMethod().getFullMethodName())) {
                return next.newCall(method, options);
            }
            ClientCall<Q, R> call = next.newCall(method.toBuilder()
                    .setResponseMarshaller(new RouteDiscarder<>(method.getResponseMarshaller(), routeMessages)).build(),
                    options);
            attempts.incrementAndGet();
            return new SimpleForwardingClientCall<>(call) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    super.start(trackSession(listener, Optional.of(new Connection(manager, call))), headers);
                }

                @Override
                public void sendMessage(Q message) {
                    if (!dead) {
                        super.sendMessage(message);
                    }
                }
            };
        }

        private <R> ClientCall.Listener<R> trackSession(ClientCall.Listener<R> listener,
                Optional<Connection> connection) {
            return new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onMessage(R message) {
                    if (message instanceof ManagerMessage received && received.hasWelcome()) {
                        session = connection;
                    }
                    super.onMessage(message);
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                    if (session.equals(connection)) {
                        session = Optional.empty();
                    }
                    super.onClose(status, trailers);
                }
            };
        }
    }

    /** Returns the address of the manager that has welcomed this node, until the node's stream ends. */
    Optional<String> manager() {
        return session.map(Connection::manager);
    }

    /** Returns the number of attempts to open a session so far. */
    long attempts() {
        return attempts.get();
    }

    /** Ends the session, and makes all other managers unreachable until {@link #reachAllManagers}. */
    void moveTo(String manager) {
        onlyManager = Optional.of(manager);
        session.ifPresent(connection -> connection.call().cancel("moving to another manager", null));
    }

    void reachAllManagers() {
        onlyManager = Optional.empty();
    }

    /** Simulates a power failure: the node stops sending, without closing its connection. */
    void kill() {
        dead = true;
    }

    boolean isAlive() {
        return !dead;
    }

    long routeMessages() {
        return routeMessages.sum();
    }

    long startedTasks() {
        return runtime.startedCount();
    }

    /** Returns the image of each task running on this node. */
    Stream<String> runningImages() {
        return dead ? Stream.empty() : runtime.runningImages();
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
