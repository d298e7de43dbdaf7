package dev.mure.agent.session;

import dev.mure.node.DataDirectory;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Assignments;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.ManagerList;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Routes;
import dev.mure.v1.StatusAck;
import dev.mure.v1.StatusReport;
import dev.mure.v1.Welcome;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An in-process manager that the test controls: the test takes each session, and reads and responds to its messages.
 */
public final class FakeManager implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final SecureRandom RANDOM = new SecureRandom();

    private final String address;
    private final String clusterId;
    private final CertificateAuthority ca;
    private final Server server;
    private final BlockingQueue<FakeSession> sessions = new LinkedBlockingQueue<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private volatile Optional<Status> rejection = Optional.empty();

    private FakeManager(String address, String clusterId, CertificateAuthority ca, ServerBuilder<?> server)
            throws IOException {
        this.address = address;
        this.clusterId = clusterId;
        this.ca = ca;
        this.server = server.addService(new Dispatcher()).addService(new Enrolment()).build().start();
    }

    /** Creates a manager on the in-process gRPC transport. */
    FakeManager(String address, String clusterId) throws IOException {
        this(address, clusterId, createCa(clusterId), InProcessServerBuilder.forName(address));
    }

    private static CertificateAuthority createCa(String clusterId) {
        return CertificateAuthority.create(clusterId, RANDOM, Instant.now());
    }

    /** Creates a manager that listens on a loopback port with TLS. */
    public static FakeManager onLoopback(String clusterId) throws IOException {
        CertificateAuthority ca = createCa(clusterId);
        NodeTls tls = new NodeTls(Credentials.ofFirstManager(ca,
                new NodeIdentity("manager", NodeRole.MANAGER, clusterId), RANDOM, Instant.now()));
        return new FakeManager("loopback", clusterId, ca,
                NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .sslContext(GrpcTls.server(tls)));
    }

    /** Issues a certificate of this manager's cluster to the node of a data directory. */
    public void enroll(Path dataDir) throws IOException {
        enroll(dataDir, Instant.now());
    }

    /** Like {@link #enroll(Path)}, with the given time of issue. */
    public void enroll(Path dataDir, Instant issuedAt) throws IOException {
        DataDirectory directory = DataDirectory.open(dataDir);
        new CredentialFile(directory).write(Credentials.ofFirstManager(ca,
                new NodeIdentity(directory.nodeId(RANDOM), NodeRole.WORKER, clusterId), RANDOM, issuedAt));
    }

    /** Returns HOST:PORT. */
    public String hostAndPort() {
        return "127.0.0.1:" + server.getPort();
    }

    static ManagedChannel dial(String address) {
        return InProcessChannelBuilder.forName(address).build();
    }

    /** Rejects all later streams with the given status. */
    void reject(Status status) {
        rejection = Optional.of(status);
    }

    void accept() {
        rejection = Optional.empty();
    }

    /** Returns the number of streams opened so far, including rejected ones. */
    int attempts() {
        return attempts.get();
    }

    /** Waits for the next agent session that has completed the hello and welcome handshake. */
    public FakeSession awaitSession() throws InterruptedException {
        FakeSession session = sessions.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (session == null) {
            throw new AssertionError("no session with " + address);
        }
        return session;
    }

    /** Returns the sessions that have an unread report and that {@link #awaitSession} has not returned. */
    List<FakeSession> sessionsWithReport() {
        return sessions.stream().filter(FakeSession::hasReport).toList();
    }

    boolean hasSession() {
        return !sessions.isEmpty();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    /** The manager's side of one agent stream. */
    public static final class FakeSession {

        private final StreamObserver<ManagerMessage> agent;
        private final Hello hello;
        private final BlockingQueue<StatusReport> reports = new LinkedBlockingQueue<>();
        private final BlockingQueue<AgentResponse> responses = new LinkedBlockingQueue<>();
        private final BlockingQueue<Long> routeAcks = new LinkedBlockingQueue<>();
        private final BlockingQueue<ImageInventory> inventories = new LinkedBlockingQueue<>();
        private final CountDownLatch heartbeat = new CountDownLatch(1);
        private final CountDownLatch completed = new CountDownLatch(1);

        FakeSession(StreamObserver<ManagerMessage> agent, Hello hello) {
            this.agent = agent;
            this.hello = hello;
        }

        public Hello hello() {
            return hello;
        }

        synchronized void send(ManagerMessage message) {
            agent.onNext(message);
        }

        public void assign(Assignments assignments) {
            send(ManagerMessage.newBuilder().setAssignments(assignments).build());
        }

        void sendManagers(List<String> addresses) {
            send(ManagerMessage.newBuilder().setManagers(ManagerList.newBuilder().addAllGrpcAddresses(addresses))
                    .build());
        }

        public void acknowledge(StatusReport report) {
            send(ManagerMessage.newBuilder().setStatusAck(StatusAck.newBuilder().setSequence(report.getSequence()))
                    .build());
        }

        synchronized void fail(Status status) {
            agent.onError(status.asRuntimeException());
        }

        public StatusReport awaitReport() throws InterruptedException {
            StatusReport report = reports.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (report == null) {
                throw new AssertionError("no report");
            }
            return report;
        }

        private void onHeartbeat(Heartbeat message) {
            heartbeat.countDown();
            if (message.hasImages()) {
                inventories.add(message.getImages());
            }
        }

        ImageInventory awaitInventory() throws InterruptedException {
            ImageInventory inventory = inventories.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (inventory == null) {
                throw new AssertionError("no inventory");
            }
            return inventory;
        }

        AgentResponse query(AgentQuery query) throws InterruptedException {
            send(ManagerMessage.newBuilder().setQuery(query).build());
            AgentResponse response = responses.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (response == null) {
                throw new AssertionError("no response");
            }
            return response;
        }

        public void sendRoutes(Routes routes) {
            send(ManagerMessage.newBuilder().setRoutes(routes).build());
        }

        /** Waits for the next route acknowledgement and returns its index. */
        public long awaitRouteAck() throws InterruptedException {
            Long index = routeAcks.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (index == null) {
                throw new AssertionError("no confirmation");
            }
            return index;
        }

        boolean hasReport() {
            return !reports.isEmpty();
        }

        public boolean awaitHeartbeat() throws InterruptedException {
            return heartbeat.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }

        public boolean awaitCompletion() throws InterruptedException {
            return completed.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Rejects every certificate request, as if the node's key were unknown. */
    private static final class Enrolment extends EnrolmentGrpc.EnrolmentImplBase {

        @Override
        public void issueCertificate(IssueCertificateRequest request,
                StreamObserver<IssueCertificateResponse> responseObserver) {
            responseObserver.onError(Status.INVALID_ARGUMENT.withDescription("a valid join token is necessary")
                    .asRuntimeException());
        }
    }

    private final class Dispatcher extends DispatchGrpc.DispatchImplBase {

        @Override
        public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> agent) {
            attempts.incrementAndGet();
            return new StreamObserver<>() {
                private Optional<FakeSession> session = Optional.empty();

                @Override
                public void onNext(AgentMessage message) {
                    switch (message.getKindCase()) {
                        case HELLO -> onHello(message.getHello());
                        case STATUSES -> session.orElseThrow().reports.add(message.getStatuses());
                        case HEARTBEAT -> session.orElseThrow().onHeartbeat(message.getHeartbeat());
                        case RESPONSE -> session.orElseThrow().responses.add(message.getResponse());
                        case ROUTES_ACK -> session.orElseThrow().routeAcks.add(message.getRoutesAck().getIndex());
                        case KIND_NOT_SET -> throw new AssertionError(message);
                    }
                }

                private void onHello(Hello hello) {
                    if (rejection.isPresent()) {
                        agent.onError(rejection.get().asRuntimeException());
                        return;
                    }
                    FakeSession opened = new FakeSession(agent, hello);
                    session = Optional.of(opened);
                    opened.send(ManagerMessage.newBuilder()
                            .setWelcome(Welcome.newBuilder()
                                    .setSessionId("session-" + attempts.get())
                                    .setClusterId(clusterId)
                                    .setHeartbeatPeriod(com.google.protobuf.Duration.newBuilder().setNanos(20_000_000)))
                            .build());
                    sessions.add(opened);
                }

                @Override
                public void onError(Throwable error) {
                    // The agent disconnected.
                }

                @Override
                public void onCompleted() {
                    session.ifPresent(open -> open.completed.countDown());
                    agent.onCompleted();
                }
            };
        }
    }
}
