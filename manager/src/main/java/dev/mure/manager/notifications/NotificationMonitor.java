package dev.mure.manager.notifications;

import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.planning.notifications.NotificationPlanner;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NotificationLedger;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Leader-only loop that explains the cluster and commits the notifications that are due to the queue. */
public final class NotificationMonitor extends LeaderTask {
    private static final Logger log = LoggerFactory.getLogger(NotificationMonitor.class);
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
    /** Rests this many times as long as an evaluation took, so that a large cluster costs at most 5% of a core. */
    private static final int REST_FACTOR = 20;
    /** Below the time after which an absent problem counts as ended. */
    private static final long MAX_REST_MILLIS = 25_000;

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier stateClock;
    private final Function<ClusterState, ManagerObservations> observer;
    private final IdSource ids;
    private final IdleWait idleWait;
    private final long startMillis;
    private long restUntilMillis;

    /**
     * Creates the monitor; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     */
    public NotificationMonitor(long term, Decisions decisions, Supplier<ClusterState> state, LongSupplier stateClock,
            Function<ClusterState, ManagerObservations> observer, IdSource ids, Duration period, IdleWait idleWait) {
        super("notification-monitor-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.stateClock = stateClock;
        this.observer = observer;
        this.ids = ids;
        this.idleWait = idleWait;
        this.startMillis = stateClock.getAsLong();
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state.get();
        if (!snapshot.hasNamedObjects(KindCase.NOTIFICATION_LEDGER)) {
            idleWait.awaitNewerThan(snapshot);
            return;
        }
        long nowMillis = stateClock.getAsLong();
        if (nowMillis < restUntilMillis) {
            return;
        }
        List<Mutation> mutations = NotificationPlanner.plan(snapshot, nowMillis,
                NotificationPlanner.findings(snapshot, nowMillis, observer.apply(snapshot)), startMillis, ids);
        restUntilMillis = nowMillis + Math.min(MAX_REST_MILLIS, REST_FACTOR * (stateClock.getAsLong() - nowMillis));
        if (mutations.isEmpty()) {
            return;
        }
        Optional<NotificationLedger> ledger = NotificationQueue.ledger(snapshot);
        try {
            boolean _ = decisions.commit((pending, _) -> NotificationQueue.ledger(pending).equals(ledger)
                    ? new DecisionResult<>(mutations, Optional.empty(), true)
                    : DecisionResult.unchanged(false), COMMIT_TIMEOUT);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Notifications not queued; will retry: {}", e.getMessage());
        }
    }
}
