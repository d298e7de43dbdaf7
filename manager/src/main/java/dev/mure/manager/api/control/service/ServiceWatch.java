package dev.mure.manager.api.control.service;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import dev.mure.client.outcome.OutcomeRule;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.control.overview.ServiceSummaries;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutTimelines;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * One client's watch of one service. The thread sleeps until it is woken by a state change, by the client becoming
 * ready, by cancellation, by the loss or return of the leader, or by an outcome becoming due. It then sends the
 * latest state, if that has changed and the client is ready.
 */
final class ServiceWatch {

    /** Minimum interval between incremental messages; a user cannot follow faster updates. */
    private static final Duration MIN_INTERVAL = Duration.ofMillis(250);
    /**
     * Maximum interval between incremental messages, which also serve as keep-alives and carry time-dependent changes.
     */
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(1);
    /** A slot's estimate gives way to its deadline without any change of the state. */
    private static final long DEADLINE_CHECK_MILLIS = 2_000;

    /** Each watch retains its last message, so the watches of a large service share their views of its tasks. */
    private static final Interner<TaskView> SHARED_TASKS = Interners.newWeakInterner();

    private final ServerCallStreamObserver<ServiceProgress> out;
    /** Maximum number of tasks per message; 0 for no limit. */
    private final int pageSize;
    private final boolean incremental;
    private final boolean failOnStale;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile String serviceId = "";
    private volatile String serviceName = "";
    private volatile boolean cancelled;
    private volatile boolean stopped;
    private volatile boolean heldBack;
    private Optional<UpdateGoal> goal;

    ServiceWatch(ServerCallStreamObserver<ServiceProgress> out, WatchServiceRequest request) {
        this.out = out;
        this.pageSize = request.getPageSize();
        this.incremental = request.getChanges();
        this.failOnStale = request.getFailOnStale();
        this.goal = request.hasGoal() ? Optional.of(request.getGoal()) : Optional.empty();
    }

    /** Sets the service to watch. Must be called before {@link #run}. */
    void setService(Service service) {
        serviceId = service.getId();
        serviceName = service.getName();
    }

    String serviceId() {
        return serviceId;
    }

    void wake() {
        wakeUps.release();
    }

    /**
     * Called when the client can accept more. Wakes the thread only if a message was held back, because gRPC may call
     * this after every message.
     */
    void onReady() {
        if (heldBack) {
            wake();
        }
    }

    void cancel() {
        cancelled = true;
        wake();
    }

    /** Ends the watch because the manager is stopping. */
    void stop() {
        stopped = true;
        wake();
    }

    /** @param builds shared by all watches, which one change of a large service wakes at once */
    void run(AppliedState applied, Quorum quorum, BuildQueue builds)
            throws RejectedException, StatusException, InterruptedException {
        Optional<ServiceProgress> lastSent = Optional.empty();
        while (!cancelled) {
            if (stopped) {
                fail(Status.UNAVAILABLE.withDescription("this manager is stopping; try another")
                        .asRuntimeException());
                return;
            }
            Freshness freshness = freshness(quorum);
            freshness.requireFreshIf(failOnStale);
            long waitMillis = Long.MAX_VALUE;
            heldBack = true;
            if (out.isReady()) {
                heldBack = false;
                ClusterState state = Caller.current().visiblePart(applied.current());
                Optional<Service> service = state.service(serviceId).filter(found -> !found.getRemoved());
                if (service.isEmpty()) {
                    fail(Status.NOT_FOUND.withDescription("service " + serviceName + " not found: it was removed")
                            .asRuntimeException());
                    return;
                }
                long now = applied.nowMillis();
                ServiceProgress built = builds.inTurn(() -> progress(state, service.get(), now));
                ServiceProgress progress = freshness.stale() ? freshness.stamp(built, state, now) : built;
                if (incremental) {
                    ServiceProgress snapshot =
                            builds.inTurn(() -> ProgressChanges.snapshot(progress, state, service.get(), now));
                    send(freshness.stamp(lastSent.map(previous -> ProgressChanges.between(previous, snapshot))
                            .orElse(snapshot), state, now));
                    lastSent = Optional.of(snapshot);
                } else if (lastSent.isEmpty() || !sameContent(progress, lastSent.get())) {
                    send(progress);
                    lastSent = Optional.of(progress);
                }
                UpdateOutcome outcome = progress.getService().getOutcome();
                if (OutcomeRule.isFinal(outcome)) {
                    out.onCompleted();
                    return;
                }
                goal = goal.map(_ -> outcome.getGoal());
                if (outcome.getDueClockMillis() != 0) {
                    waitMillis = outcome.getDueClockMillis() - now;
                }
                if (progress.getRollout().getInWork() > 0) {
                    waitMillis = Math.min(waitMillis, DEADLINE_CHECK_MILLIS);
                }
            }
            awaitWakeUp(waitMillis, quorum, freshness.stale());
        }
    }

    private ServiceProgress progress(ClusterState state, Service service, long nowMillis) {
        ServiceViews views = new ServiceViews(state);
        ServiceProgress progress =
                goal.isPresent() ? views.progress(service, goal.get(), nowMillis) : views.progress(service, nowMillis);
        return progress.getSerializedSize() <= Limits.SMALL_RESPONSE_BYTES
                ? progress
                : progress.toBuilder().clearTasks()
                        .addAllTasks(progress.getTasksList().stream().map(SHARED_TASKS::intern).toList()).build();
    }

    private static Freshness freshness(Quorum quorum) {
        return Freshness.ofStream(quorum.leaderlessSince(), quorum.lossReason());
    }

    private void awaitWakeUp(long waitMillis, Quorum quorum, boolean stale) throws InterruptedException {
        if (incremental) {
            Thread.sleep(MIN_INTERVAL);
            var _ = wakeUps.tryAcquire(MAX_INTERVAL.minus(MIN_INTERVAL).toMillis(), TimeUnit.MILLISECONDS);
        } else {
            // The loss of the leader changes no state, so it wakes no watch.
            long interval = MAX_INTERVAL.toMillis();
            for (long left = waitMillis; left > 0 && freshness(quorum).stale() == stale; left -= interval) {
                if (wakeUps.tryAcquire(Math.min(left, interval), TimeUnit.MILLISECONDS)) {
                    break;
                }
            }
        }
        wakeUps.drainPermits();
    }

    private void send(ServiceProgress progress) {
        if (pageSize == 0) {
            out.onNext(progress);
            return;
        }
        List<List<TaskView>> chunks = MessageChunks.of(progress.getTasksList(), pageSize);
        ServiceProgress.Builder message = progress.toBuilder();
        for (int i = 0; i < chunks.size(); i++) {
            out.onNext(message.clearTasks().addAllTasks(chunks.get(i)).setMore(i + 1 < chunks.size()).build());
            message = ServiceProgress.newBuilder().setIndex(progress.getIndex());
        }
    }

    void fail(Exception e) {
        if (!cancelled) {
            out.onError(e);
        }
    }

    /**
     * Ignores the index and the clock, which advance independently of the service, and the rollout view, which is
     * derived from the rest and the clock.
     */
    private static boolean sameContent(ServiceProgress a, ServiceProgress b) {
        return a.getService().equals(b.getService()) && a.getTasksList().equals(b.getTasksList())
                && a.getStale() == b.getStale() && a.getCrashedTask().equals(b.getCrashedTask())
                && a.getRollout().getWaitsList().equals(b.getRollout().getWaitsList());
    }

    /**
     * Builds a service's progress for clients that display it: the full snapshot, and the difference from the last one
     * sent.
     */
    private static final class ProgressChanges {

        private ProgressChanges() {}

        static ServiceProgress snapshot(ServiceProgress plain, ClusterState state, Service service, long nowMillis) {
            ServiceProgress.Builder progress = plain.toBuilder()
                    .setSummary(new ServiceSummaries(state, nowMillis,
                            new Explanations(state, nowMillis, ManagerObservations.HEALTHY))
                            .of(service));
            if (!plain.getService().hasOutcome()) {
                UpdateOutcome latest = OutcomeRule.decide(UpdateGoals.latestRollout(), plain, nowMillis);
                if (OutcomeRule.isFinal(latest)) {
                    // The goal contains the time, so it would change every message.
                    progress.getServiceBuilder().setOutcome(latest.toBuilder().clearGoal());
                }
            }
            state.rollout(service.getId()).ifPresent(rollout -> {
                // The slot lists grow with the service, and would be sent twice with each step.
                progress.getServiceBuilder().getRolloutBuilder().clearSlots();
                progress.getRolloutBuilder().getRolloutBuilder().clearSlots();
                progress.setCourse(RolloutTimelines.of(state, service, rollout, nowMillis));
            });
            return progress.build();
        }

        /** Returns the difference; only {@code partial} is set if both are equal. */
        static ServiceProgress between(ServiceProgress previous, ServiceProgress next) {
            ServiceProgress.Builder changes = ServiceProgress.newBuilder().setPartial(true);
            if (!next.getService().equals(previous.getService())) {
                changes.setService(next.getService());
            }
            if (next.hasRollout() && !next.getRollout().equals(previous.getRollout())) {
                changes.setRollout(next.getRollout());
            }
            if (next.hasCourse() && !(previous.hasCourse() && next.getCourse().equals(previous.getCourse()))) {
                changes.setCourse(next.getCourse());
            }
            if (!next.getSummary().equals(previous.getSummary())) {
                changes.setSummary(next.getSummary());
            }
            Map<Integer, TaskView> unmatched = new TreeMap<>();
            previous.getTasksList().forEach(task -> unmatched.put(task.getTask().getSlot(), task));
            for (TaskView task : next.getTasksList()) {
                if (!task.equals(unmatched.remove(task.getTask().getSlot()))) {
                    changes.addTasks(task);
                }
            }
            return changes.addAllRemovedSlots(unmatched.keySet()).build();
        }
    }
}
