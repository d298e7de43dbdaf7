package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the watches of services. One thread follows the applied state and wakes the watches whose service has
 * changed; each watch has its own virtual thread. Nothing is queued: a watch that wakes late sends the latest state.
 */
public final class ServiceWatches implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ServiceWatches.class);

    private final AppliedState state;
    private final ClusterReads reads;
    private final Quorum quorum;
    private final int maxWatches;
    private final Set<ServiceWatch> watches = ConcurrentHashMap.newKeySet();
    private final BuildQueue builds = new BuildQueue();
    private final AtomicInteger count = new AtomicInteger();
    private final AppliedState.ChangeSubscription changes;
    private volatile boolean closed;

    public ServiceWatches(AppliedState state, ClusterReads reads, Quorum quorum) {
        this(state, reads, quorum, Limits.WATCHES);
    }

    public ServiceWatches(AppliedState state, ClusterReads reads, Quorum quorum, int maxWatches) {
        this.state = state;
        this.reads = reads;
        this.quorum = quorum;
        this.maxWatches = maxWatches;
        changes =
                state.subscribe("service watches", delta -> watches.stream().anyMatch(watch -> affects(delta, watch)));
        Thread.ofVirtual().name("service-watches").start(new RestartingLoop(this::dispatchChanges, log::error));
    }

    /** Starts a watch on a new thread, and returns immediately. */
    public void open(WatchServiceRequest request, ServerCallStreamObserver<ServiceProgress> out) {
        if (count.incrementAndGet() > maxWatches) {
            count.decrementAndGet();
            out.onError(Status.RESOURCE_EXHAUSTED
                    .withDescription(
                            "this manager has " + maxWatches + " watches: close some, or use another manager")
                    .asRuntimeException());
            return;
        }
        ServiceWatch watch = new ServiceWatch(out, request);
        // Both handlers only wake the watch: the calling thread delivers the call's events, so it must not block.
        out.setOnReadyHandler(watch::onReady);
        out.setOnCancelHandler(watch::cancel);
        Duration startTimeout = LeaderForwarding.timeLeft();
        StreamThread.start("watch-" + request.getService(), () -> {
            try {
                run(request, watch, startTimeout);
            } finally {
                watches.remove(watch);
                count.decrementAndGet();
            }
        });
    }

    private void run(WatchServiceRequest request, ServiceWatch watch, Duration startTimeout) {
        try {
            if (request.getChanges() && Caller.current().isDeployer()) {
                // The summary has the diagnoses of Explain.
                throw Status.PERMISSION_DENIED
                        .withDescription("changes: is not allowed for " + Caller.current().describe() + ": omit it")
                        .asException();
            }
            ClusterState initial = request.getMinIndex() == 0
                    ? reads.read(request.getConsistency(), startTimeout)
                    : state.awaitIndex(request.getMinIndex(), startTimeout);
            watch.setService(ObjectLookup.service(Caller.current().visiblePart(initial), request.getService()));
            watches.add(watch);
            if (closed) {
                watch.stop();
            }
            watch.run(state, quorum, builds);
        } catch (RejectedException e) {
            watch.fail(Statuses.of(e));
        } catch (TimeoutException e) {
            watch.fail(Statuses.of(e));
        } catch (StatusException e) {
            watch.fail(e);
        } catch (InterruptedException e) {
            watch.fail(Statuses.interrupted());
        }
    }

    private void dispatchChanges() {
        try {
            while (!closed) {
                Optional<AppliedState.Change> change = changes.next();
                change.ifPresent(next -> wake(next.delta()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void wake(StateDelta delta) {
        for (ServiceWatch watch : watches) {
            if (affects(delta, watch)) {
                watch.wake();
            }
        }
    }

    /** Every node change counts, because a task is lost with its node without changing itself. */
    private static boolean affects(StateDelta delta, ServiceWatch watch) {
        return delta.restored() || !delta.nodes().isEmpty() || delta.services().contains(watch.serviceId());
    }

    /** Returns the number of open watches. */
    public int open() {
        return count.get();
    }

    /** Closes all watches; their clients can resume at another manager. */
    @Override
    public void close() {
        closed = true;
        changes.close();
        watches.forEach(ServiceWatch::stop);
    }
}
