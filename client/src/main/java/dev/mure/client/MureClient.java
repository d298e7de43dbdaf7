package dev.mure.client;

import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Event;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The Control API of a cluster. A killed manager or an election only delays a call: it goes on with the next manager, and a change is made
 * once however often it has to be sent.
 *
 * <pre>{@code
 * try (MureClient mure = MureClient.connect(Path.of("deploy.pem"), List.of("manager1", "manager2", "manager3"))) {
 *     RolloutEnd end = mure.awaitRollout(mure.updateImage("web", "web:2"), Duration.ofMinutes(10), progress -> {});
 * }
 * }</pre>
 *
 * <p>
 * Whatever fails is a {@link StatusRuntimeException}. When no manager could answer in time it is UNAVAILABLE, or UNKNOWN if a change was sent
 * and may have been made. Interrupting the thread or closing the client ends a call as CANCELLED. One client serves all threads of a program.
 */
public final class MureClient implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Failover failover;

    private MureClient(Failover failover) {
        this.failover = failover;
    }

    static MureClient of(List<? extends Manager> managers) {
        return new MureClient(new Failover(new Managers(managers), TIMEOUT, true));
    }

    /**
     * A client on any machine. Connections are made when they are needed.
     *
     * @param certificate what {@code mure swarm client-certificate} wrote; a renewed one is used from the next call on
     * @param managers each {@code HOST:PORT}, or {@code HOST} for port 7370
     */
    public static MureClient connect(Path certificate, List<String> managers) {
        CertificateFile file = new CertificateFile(certificate);
        return of(managers.stream().map(address -> new GrpcManager(address, file)).toList());
    }

    /**
     * A client of managers on this machine. It needs no certificate, and keeps nothing open between calls.
     *
     * @param sockets the {@code mure.sock} of each
     */
    public static MureClient local(List<Path> sockets) {
        return of(sockets.stream().map(SocketManager::new).toList());
    }

    /** The same client, looking so long for a manager that answers; a minute otherwise. Closing either closes both. */
    public MureClient withPatience(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("patience: " + timeout + " (expected: more than 0)");
        }
        return new MureClient(new Failover(failover.managers(), timeout, failover.repeats()));
    }

    /**
     * The same client, sending each request once and as it is, to one manager, and failing as that try does. At a socket a failure that is no
     * answer of the manager has an {@link IOException} as its cause. Closing either closes both.
     */
    public MureClient withoutRepeats() {
        return new MureClient(new Failover(failover.managers(), failover.timeout(), false));
    }

    /** Every method of the API. Request ids are filled in. */
    public ControlGrpc.ControlBlockingStub control() {
        return ControlGrpc.newBlockingStub(channel());
    }

    /** For stubs of other kinds. Of their options deadline and executor count. */
    public Channel channel() {
        return new FailoverChannel(failover);
    }

    /** Creates a service and returns its id. Its tasks follow. */
    public String create(ServiceSpec spec) {
        return control().createService(CreateServiceRequest.newBuilder().setSpec(spec).build()).getId();
    }

    /** Reads a service, changes its spec and writes it back. ABORTED if somebody else has changed it in between. */
    public UpdateServiceResponse update(String service, UnaryOperator<ServiceSpec> change) {
        ServiceView view = service(service);
        return control().updateService(UpdateServiceRequest.newBuilder()
                .setService(view.getId())
                .setSpecVersion(view.getSpecVersion())
                .setSpec(change.apply(view.getSpec()))
                .build());
    }

    /** An {@link #update} of nothing but the image. */
    public UpdateServiceResponse updateImage(String service, String image) {
        return update(service, spec -> {
            ServiceSpec.Builder changed = spec.toBuilder();
            changed.getTaskBuilder().getContainerBuilder().setImage(image);
            return changed.build();
        });
    }

    /** Goes back to the newest stable revision other than the current one. */
    public RollbackServiceResponse rollback(String service) {
        return control().rollbackService(RollbackServiceRequest.newBuilder().setService(service).build());
    }

    /** Removes a service. Its tasks follow. */
    public void remove(String service) {
        control().removeService(RemoveServiceRequest.newBuilder().setService(service).build());
    }

    /** A service by name or id. */
    public ServiceView service(String service) {
        return control().getService(GetServiceRequest.newBuilder().setService(service).build()).getService();
    }

    /** All services, by name. */
    public List<ServiceView> services() {
        return control().listServices(ListServicesRequest.getDefaultInstance()).getServicesList();
    }

    /** The tasks of those services, or of all. */
    public List<TaskView> tasks(String... services) {
        return control().listTasks(ListTasksRequest.newBuilder().addAllServices(List.of(services)).build())
                .getTasksList();
    }

    /** All nodes, by name. */
    public List<NodeView> nodes() {
        return control().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList();
    }

    /**
     * Waits until the rollout of an update has come to rest. DEADLINE_EXCEEDED after the limit; the rollout goes on then.
     *
     * @param observer sees the service on the way
     */
    public RolloutEnd awaitRollout(UpdateServiceResponse update, Duration limit, Consumer<ServiceProgress> observer) {
        return awaitRollout(update.getId(), update.getIndex(), update.getRevision(), limit, observer);
    }

    /** The same for a rollback, which is completed when the service is back. */
    public RolloutEnd awaitRollout(RollbackServiceResponse rollback, Duration limit,
            Consumer<ServiceProgress> observer) {
        return awaitRollout(rollback.getId(), rollback.getIndex(), rollback.getRevision(), limit, observer);
    }

    private RolloutEnd awaitRollout(String service, long index, long revision, Duration limit,
            Consumer<ServiceProgress> observer) {
        WatchServiceRequest request = WatchServiceRequest.newBuilder().setService(service).setMinIndex(index).build();
        ServiceProgress last = followService(request, limit, progress -> {
            observer.accept(progress);
            return RolloutEnd.of(progress.getService(), revision).isPresent();
        });
        return RolloutEnd.of(last.getService(), revision).orElseThrow();
    }

    /**
     * Looks at a service with its tasks, now and after each change, and never at an older state than before. DEADLINE_EXCEEDED after the limit,
     * NOT_FOUND when the service is removed.
     *
     * @return what the condition first held for
     */
    public ServiceProgress followService(String service, Duration limit, Predicate<ServiceProgress> until) {
        return followService(WatchServiceRequest.newBuilder().setService(service).build(), limit, until);
    }

    /** The same with all that a request can say. */
    public ServiceProgress followService(WatchServiceRequest request, Duration limit,
            Predicate<ServiceProgress> until) {
        return failover.read(ControlGrpc.getWatchServiceMethod(), request, Failover.in(limit), until)
                .orElseThrow(() -> Status.NOT_FOUND.withDescription("service " + request.getService() + " was removed")
                        .asRuntimeException());
    }

    /**
     * Looks at all services and nodes, now and about once a second. Each look is whole, ordered by name; while no manager knows a leader it
     * says {@code stale}. DEADLINE_EXCEEDED after the limit.
     *
     * @return what the condition first held for
     */
    public WatchClusterResponse followCluster(Duration limit, Predicate<WatchClusterResponse> until) {
        ClusterPicture picture = new ClusterPicture();
        return failover.read(ControlGrpc.getWatchClusterMethod(), WatchClusterRequest.getDefaultInstance(),
                Failover.in(limit), changes -> {
                    picture.add(changes);
                    return !changes.getMore() && until.test(picture.whole());
                })
                .map(last -> picture.whole())
                .orElseThrow(() -> Status.UNAVAILABLE.withDescription("the watch has ended").asRuntimeException());
    }

    /** Hands over events in their order, each once. Returns at the request's {@code until}; without one it goes on until it is cancelled. */
    public void followEvents(WatchEventsRequest request, Consumer<Event> taker) {
        failover.read(ControlGrpc.getWatchEventsMethod(), request, Failover.never(), answer -> {
            answer.getEventsList().forEach(taker);
            return false;
        });
    }

    /** Ends all calls and connections. */
    @Override
    public void close() {
        failover.managers().close();
    }
}
