package dev.mure.manager.notifications;

import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.notifications.NotificationPlanner;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.TermContext;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NotificationLedger;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Leader-only loop that explains the cluster and commits the notifications that are due to the queue. */
public final class NotificationMonitor extends LeaderTask {
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
    /** Rests this many times as long as an evaluation took, so that a large cluster costs at most 5% of a core. */
    private static final int REST_FACTOR = 20;
    /** Below the time after which an absent problem counts as ended. */
    private static final long MAX_REST_MILLIS = 25_000;

    private final Function<ClusterState, ManagerObservations> observer;
    private final IdSource ids;
    private final long startMillis;
    private long restUntilMillis;

    public NotificationMonitor(TermContext term, Function<ClusterState, ManagerObservations> observer, IdSource ids,
            Duration period) {
        super("notification-monitor", term, period);
        this.observer = observer;
        this.ids = ids;
        this.startMillis = nowMillis();
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state();
        if (!snapshot.hasNamedObjects(KindCase.NOTIFICATION_LEDGER)) {
            awaitNewerThan(snapshot);
            return;
        }
        long nowMillis = nowMillis();
        if (nowMillis < restUntilMillis) {
            return;
        }
        List<Mutation> mutations = NotificationPlanner.plan(snapshot, nowMillis,
                NotificationPlanner.findings(snapshot, nowMillis, observer.apply(snapshot)), startMillis, ids);
        restUntilMillis = nowMillis + Math.min(MAX_REST_MILLIS, REST_FACTOR * (nowMillis() - nowMillis));
        if (mutations.isEmpty()) {
            return;
        }
        Optional<NotificationLedger> ledger = NotificationQueue.ledger(snapshot);
        tryCommit((pending, _) -> NotificationQueue.ledger(pending).equals(ledger)
                ? DecisionResult.of(mutations)
                : DecisionResult.unchanged(false), COMMIT_TIMEOUT);
    }
}
