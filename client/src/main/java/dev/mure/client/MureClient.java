package dev.mure.client;

import com.google.protobuf.FieldMask;
import com.google.protobuf.Message;
import dev.mure.client.outcome.OutcomeRule;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.ListPages;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Event;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.NodeView;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A client of the Control API. A dead manager or an election only delays a call: it is retried at the next manager, and
 * a change is applied once no matter how often it is sent.
 *
 * <pre>{@code
 * try (MureClient mure = MureClient.connect(Path.of("deploy.pem"), List.of("manager1", "manager2", "manager3"))) {
 *     RolloutEnd end = mure.awaitRollout(mure.updateImage("web", "web:2"), Duration.ofMinutes(10), progress -> {});
 * }
 * }</pre>
 *
 * <p>
 * Every failure is a {@link StatusRuntimeException}. If no manager responds in time, its code is UNAVAILABLE, or
 * UNKNOWN if a change was sent and may have been made. Interrupting the thread or closing the client ends a call with
 * CANCELLED. The client is thread-safe.
 */
public final class MureClient implements AutoCloseable {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);
    private static final long MAX_JITTER_MILLIS = 100;

    private final Failover failover;

    private MureClient(Failover failover) {
        this.failover = failover;
    }

    static MureClient of(List<? extends ManagerTransport> managers) {
        return new MureClient(new Failover(new ManagerPool(managers), DEFAULT_TIMEOUT, true));
    }

    /**
     * Creates a client that works on any host. It connects on demand.
     *
     * @param certificate the file written by {@code mure swarm client-certificate}; a renewal applies from the next
     * call
     * @param managers each {@code HOST:PORT}, or {@code HOST} for port 7370
     */
    public static MureClient connect(Path certificate, List<String> managers) {
        CertificateFile file = new CertificateFile(certificate);
        return of(managers.stream().map(address -> new GrpcTransport(address, file)).toList());
    }

    /**
     * Creates a client of managers on this host. It needs no certificate, and keeps no connection open between calls.
     *
     * @param sockets the {@code mure.sock} of each manager
     */
    public static MureClient local(List<Path> sockets) {
        return of(sockets.stream().map(SocketTransport::new).toList());
    }

    /**
     * Returns a view of this client that retries each call for the given time instead of one minute. Closing either
     * closes both.
     */
    public MureClient withTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout: " + timeout + " (expected: more than 0)");
        }
        return new MureClient(new Failover(failover.managers(), timeout, failover.retryEnabled()));
    }

    /**
     * Returns a view of this client that sends each request once, unmodified, to one manager. At a socket, a failure
     * that is not a response of the manager has an {@link IOException} as its cause. Closing either closes both.
     */
    public MureClient withoutRetries() {
        return new MureClient(new Failover(failover.managers(), failover.timeout(), false));
    }

    /** Returns a stub with every method of the API. Request ids are filled in automatically. */
    public ControlGrpc.ControlBlockingStub control() {
        return ControlGrpc.newBlockingStub(channel());
    }

    /** Returns a channel for other kinds of stubs. Of the call options, it honors the deadline and the executor. */
    public Channel channel() {
        return new FailoverChannel(failover);
    }

    /** Creates a service and returns its id. Its tasks start asynchronously. */
    public String create(ServiceSpec spec) {
        return control().createService(CreateServiceRequest.newBuilder().setSpec(spec).build()).getId();
    }

    /**
     * Reads a service, changes its spec and writes it back. Throws ABORTED after a concurrent change. Unlike
     * {@link #modify}, this can resume a paused rollout: an unchanged spec always does, even at a canary.
     */
    public UpdateServiceResponse update(String service, UnaryOperator<ServiceSpec> change) {
        return control().updateService(prepareUpdate(service, change).build());
    }

    /**
     * Reads a service, changes its spec and writes it back. After a concurrent change, applies the function again to
     * the newer spec. Never resumes a paused rollout, and keeps the image's digest while its name stays.
     */
    public UpdateServiceResponse modify(String service, UnaryOperator<ServiceSpec> change) {
        Deadline deadline = Failover.deadlineAfter(failover.timeout());
        while (true) {
            UpdateServiceRequest request = prepareUpdate(service, change).setKeepPaused(true)
                    .setImageChoice(ImageChoice.IMAGE_CHOICE_KEEP).build();
            try {
                return control().updateService(request);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.ABORTED || deadline.isExpired()) {
                    throw e;
                }
            }
            // Jitter, so that concurrent writers do not keep colliding.
            failover.managers().sleep(Duration.ofMillis(ThreadLocalRandom.current().nextLong(MAX_JITTER_MILLIS)));
        }
    }

    private UpdateServiceRequest.Builder prepareUpdate(String service, UnaryOperator<ServiceSpec> change) {
        ServiceView view = service(service);
        return UpdateServiceRequest.newBuilder()
                .setService(view.getId())
                .setSpecVersion(view.getSpecVersion())
                .setSpec(change.apply(view.getSpec()));
    }

    /**
     * Changes the image. The tag is looked up, so a tag that was built again is deployed too; if the lookup fails, the
     * nodes resolve it. Never resumes a paused rollout, so the call is safe to repeat.
     */
    public UpdateServiceResponse updateImage(String service, String image) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        spec.getTaskBuilder().getContainerBuilder().setImage(image);
        return patch(service, "task.container.image", spec);
    }

    /** Sets the number of replicas of a replicated service. Never resumes a paused rollout. */
    public UpdateServiceResponse scale(String service, int replicas) {
        if (replicas < 0) {
            throw new IllegalArgumentException("replicas: " + replicas + " (expected: 0 or more)");
        }
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        spec.getReplicatedBuilder().setReplicas(replicas);
        return patch(service, "replicated.replicas", spec);
    }

    private UpdateServiceResponse patch(String service, String path, ServiceSpec.Builder spec) {
        return control().patchService(PatchServiceRequest.newBuilder()
                .setService(service)
                .setSpec(spec)
                .setUpdateMask(FieldMask.newBuilder().addPaths(path))
                .build());
    }

    /** Rolls back to the last stable revision that is not rejected, or undoes a manual rollback directly before. */
    public RollbackServiceResponse rollback(String service) {
        return control().rollbackService(RollbackServiceRequest.newBuilder().setService(service).build());
    }

    /** Removes a service. Its tasks stop asynchronously. */
    public void remove(String service) {
        control().removeService(RemoveServiceRequest.newBuilder().setService(service).build());
    }

    /** Returns a service by name or id. */
    public ServiceView service(String service) {
        return control().getService(GetServiceRequest.newBuilder().setService(service).build()).getService();
    }

    /** Returns all services, ordered by name. */
    public List<ServiceView> services() {
        return list(ListServicesRequest.getDefaultInstance(), control()::listServices).getServicesList();
    }

    /** Returns the tasks of the given services, or all tasks if none are given. */
    public List<TaskView> tasks(String... services) {
        return list(ListTasksRequest.newBuilder().addAllServices(List.of(services)).build(), control()::listTasks)
                .getTasksList();
    }

    /** Returns all nodes, ordered by name. */
    public List<NodeView> nodes() {
        return list(ListNodesRequest.getDefaultInstance(), control()::listNodes).getNodesList();
    }

    private static <Q extends Message, R extends Message> R list(Q request, Function<Q, R> call) {
        try {
            return call.apply(request);
        } catch (StatusRuntimeException e) {
            if (!ListPages.areNeeded(request, Code.of(e.getStatus().getCode().name().toLowerCase(Locale.ROOT)))) {
                throw e;
            }
            return ListPages.readAll(request, call);
        }
    }

    /**
     * Waits for the outcome of an update, as {@code mure service update} does: until its rollout ends or pauses, its job
     * has run, or all tasks have run for the monitor period. Throws DEADLINE_EXCEEDED after the timeout; the update
     * then continues.
     *
     * @param observer receives each progress update
     */
    public RolloutEnd awaitRollout(UpdateServiceResponse update, Duration timeout, Consumer<ServiceProgress> observer) {
        return awaitRollout(update.getId(), update.getIndex(), update.getGoal(), timeout, observer);
    }

    /** Waits for a rollback, which counts as completed when the service runs the earlier revision. */
    public RolloutEnd awaitRollout(RollbackServiceResponse rollback, Duration timeout,
            Consumer<ServiceProgress> observer) {
        return awaitRollout(rollback.getId(), rollback.getIndex(), UpdateGoals.rollback(rollback.getRevision()),
                timeout, observer);
    }

    private RolloutEnd awaitRollout(String service, long index, UpdateGoal goal, Duration timeout,
            Consumer<ServiceProgress> observer) {
        WatchServiceRequest request =
                WatchServiceRequest.newBuilder().setService(service).setMinIndex(index).setGoal(goal).build();
        ServiceProgress last = followService(request, timeout, progress -> {
            observer.accept(progress);
            return false;
        });
        return RolloutEnd.of(last.getService());
    }

    /**
     * Watches a service and its tasks: the current state, then each change, and never an older state than before.
     * Throws DEADLINE_EXCEEDED after the timeout, and NOT_FOUND if the service is removed.
     *
     * @return the first state that satisfies the condition
     */
    public ServiceProgress followService(String service, Duration timeout, Predicate<ServiceProgress> until) {
        return followService(WatchServiceRequest.newBuilder().setService(service).build(), timeout, until);
    }

    /** Watches a service with all options of the request. With a goal, returns at its outcome at the latest. */
    public ServiceProgress followService(WatchServiceRequest request, Duration timeout,
            Predicate<ServiceProgress> until) {
        Predicate<ServiceProgress> isLast =
                until.or(progress -> request.hasGoal() && OutcomeRule.isFinal(progress.getService().getOutcome()));
        return failover.read(ControlGrpc.getWatchServiceMethod(), request, Failover.deadlineAfter(timeout), isLast)
                .orElseThrow(() -> Status.NOT_FOUND.withDescription("service " + request.getService() + " was removed")
                        .asRuntimeException());
    }

    /**
     * Watches all services and nodes: the current state, then about one update per second. Each state is complete and
     * ordered by name, and is marked {@code stale} while no manager has a leader. Throws DEADLINE_EXCEEDED after the
     * timeout.
     *
     * @return the first state that satisfies the condition
     */
    public WatchClusterResponse followCluster(Duration timeout, Predicate<WatchClusterResponse> until) {
        AtomicReference<ClusterSnapshot> snapshot =
                new AtomicReference<>(ClusterSnapshot.empty(Comparator.naturalOrder()));
        return failover.read(ControlGrpc.getWatchClusterMethod(), WatchClusterRequest.getDefaultInstance(),
                Failover.deadlineAfter(timeout), changes -> {
                    snapshot.set(snapshot.get().apply(changes));
                    return !changes.getMore() && until.test(snapshot.get().message());
                })
                .map(last -> snapshot.get().message())
                .orElseThrow(() -> Status.UNAVAILABLE.withDescription("the watch has ended").asRuntimeException());
    }

    /**
     * Delivers events in order, each once. Returns at the request's {@code until}; without it, runs until cancelled,
     * through any outage. Throws OUT_OF_RANGE if events after {@code after_index}, or after the start of the watch, are
     * no longer retained.
     */
    public void followEvents(WatchEventsRequest request, Consumer<Event> consumer) {
        // A watch without an index may start before the oldest retained event.
        AtomicBoolean hasPosition = new AtomicBoolean(request.getAfterIndex() != 0);
        readEvents(request, response -> {
            if (hasPosition.getAndSet(true) && response.getGap()) {
                throw Status.OUT_OF_RANGE.withDescription("events up to index " + response.getIndex()
                        + " may be missing: list the objects again, and watch from that index").asRuntimeException();
            }
            response.getEventsList().forEach(consumer);
        });
    }

    /**
     * Like {@link #followEvents(WatchEventsRequest, Consumer)}, but continues after a gap.
     *
     * @param onGap runs in place of requested events that are no longer retained, typically to list the objects again
     */
    public void followEvents(WatchEventsRequest request, Consumer<Event> consumer, Runnable onGap) {
        readEvents(request, response -> {
            if (response.getGap()) {
                onGap.run();
            }
            response.getEventsList().forEach(consumer);
        });
    }

    private void readEvents(WatchEventsRequest request, Consumer<WatchEventsResponse> consumer) {
        // A manager without a leader would end the stream before the newest events.
        WatchEventsRequest sent = request.hasUntil() ? request.toBuilder().setFailOnStale(true).build() : request;
        failover.read(ControlGrpc.getWatchEventsMethod(), sent, Failover.noDeadline(), response -> {
            consumer.accept(response);
            return false;
        });
    }

    /** Cancels all calls and closes all connections. */
    @Override
    public void close() {
        failover.managers().close();
    }
}
