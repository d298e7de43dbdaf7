package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskView;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * One client's watch of one service. Its thread sleeps until somebody wakes it (a change, a client that can take more, a cancelled
 * call), then sends the newest state if that is news and the client is ready for it.
 */
final class ServiceWatch {

    /** Between two messages with changes: nobody sees more. */
    private static final Duration AT_LEAST = Duration.ofMillis(250);
    /** So often who shows a service hears that somebody is there, and what time has changed. */
    private static final Duration AT_MOST = Duration.ofSeconds(1);

    private final ServerCallStreamObserver<ServiceProgress> out;
    /** Most tasks of a message; 0 = all in one. */
    private final int pageSize;
    private final boolean onlyChanges;
    private final Semaphore wakes = new Semaphore(0);
    private volatile String serviceId = "";
    private volatile String serviceName = "";
    private volatile boolean cancelled;
    private volatile boolean stopped;
    private volatile boolean heldBack;

    ServiceWatch(ServerCallStreamObserver<ServiceProgress> out, WatchServiceRequest request) {
        this.out = out;
        this.pageSize = request.getPageSize();
        this.onlyChanges = request.getChanges();
    }

    /** Says what is watched; before {@link #run}. */
    void of(Service service) {
        serviceId = service.getId();
        serviceName = service.getName();
    }

    String serviceId() {
        return serviceId;
    }

    void wake() {
        wakes.release();
    }

    /** The client can take more. That is news only if something was held back: gRPC may say it after each message. */
    void ready() {
        if (heldBack) {
            wake();
        }
    }

    void cancel() {
        cancelled = true;
        wake();
    }

    /** The manager ends the watch. */
    void stop() {
        stopped = true;
        wake();
    }

    void run(AppliedState applied, Quorum quorum) throws InterruptedException {
        Optional<ServiceProgress> sent = Optional.empty();
        while (!cancelled) {
            if (stopped) {
                fail(Status.UNAVAILABLE.withDescription("this manager is stopping; watch at another")
                        .asRuntimeException());
                return;
            }
            heldBack = true;
            if (out.isReady()) {
                heldBack = false;
                ClusterState state = applied.current();
                Optional<Service> service = state.service(serviceId).filter(found -> !found.getRemoved());
                if (service.isEmpty()) {
                    fail(Status.NOT_FOUND.withDescription("service " + serviceName + " not found: it was removed")
                            .asRuntimeException());
                    return;
                }
                long now = applied.nowMillis();
                if (onlyChanges) {
                    ServiceProgress whole = ProgressChanges.whole(state, service.get(), now);
                    send(Freshness.ofStream(quorum.leaderlessSince(), quorum.lost())
                            .on(sent.map(known -> ProgressChanges.between(known, whole)).orElse(whole), state, now));
                    sent = Optional.of(whole);
                } else {
                    ServiceProgress progress = new ServiceViews(state).progress(service.get(), now);
                    if (sent.isEmpty() || !sameContent(progress, sent.get())) {
                        send(progress);
                        sent = Optional.of(progress);
                    }
                }
            }
            awaitNews();
        }
    }

    private void awaitNews() throws InterruptedException {
        if (onlyChanges) {
            Thread.sleep(AT_LEAST);
            var _ = wakes.tryAcquire(AT_MOST.minus(AT_LEAST).toMillis(), TimeUnit.MILLISECONDS);
        } else {
            wakes.acquire();
        }
        wakes.drainPermits();
    }

    private void send(ServiceProgress progress) {
        if (pageSize == 0) {
            out.onNext(progress);
            return;
        }
        List<List<TaskView>> parts = MessageChunks.of(progress.getTasksList(), pageSize);
        ServiceProgress.Builder message = progress.toBuilder();
        for (int i = 0; i < parts.size(); i++) {
            out.onNext(message.clearTasks().addAllTasks(parts.get(i)).setMore(i + 1 < parts.size()).build());
            message = ServiceProgress.newBuilder().setIndex(progress.getIndex());
        }
    }

    void fail(Exception e) {
        if (!cancelled) {
            out.onError(e);
        }
    }

    /** The index and the clock move without the service, and the view of the rollout follows from the rest and the clock. */
    private static boolean sameContent(ServiceProgress a, ServiceProgress b) {
        return a.getService().equals(b.getService()) && a.getTasksList().equals(b.getTasksList());
    }
}
