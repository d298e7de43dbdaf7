package dev.mure.manager.notifications;

import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leader-only loop that gives each receiver with due work a thread, so that one that hangs delays no other. It reads
 * only the applied state, so a notification is committed, with its id, before it is sent.
 */
public final class NotificationSender extends LeaderTask {
    private static final Logger log = LoggerFactory.getLogger(NotificationSender.class);

    /** Confirms with a quorum that this manager leads. */
    public interface QuorumCheck {
        long confirm(Duration timeout) throws NotLeadingException, TimeoutException, InterruptedException;
    }

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier stateClock;
    private final QuorumCheck quorum;
    private final IdleWait idleWait;
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("notification-delivery-", 1).factory());
    private final Map<String, ReceiverWorker> workers = new HashMap<>();
    /** The names of the receivers that have a request in progress. */
    private final Set<String> busy = ConcurrentHashMap.newKeySet();

    /**
     * Creates the sender; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     * @param period the poll interval, and so the least time between two messages to a receiver
     */
    public NotificationSender(long term, Decisions decisions, Supplier<ClusterState> state, LongSupplier stateClock,
            QuorumCheck quorum, Duration period, IdleWait idleWait) {
        super("notification-sender-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.stateClock = stateClock;
        this.quorum = quorum;
        this.idleWait = idleWait;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state.get();
        if (!snapshot.hasNamedObjects(KindCase.RECEIVER)) {
            workers.clear();
            idleWait.awaitNewerThan(snapshot);
            return;
        }
        workers.keySet().removeIf(name -> NotificationQueue.receiver(snapshot, name).isEmpty());
        for (NamedObject receiver : NotificationQueue.receivers(snapshot)) {
            String name = receiver.getName();
            ReceiverWorker worker = workers.computeIfAbsent(name, _ -> new ReceiverWorker(name, decisions, state,
                    stateClock, quorum, new WebhookClient(System.getenv(), WebhookClient.TIMEOUT)));
            if (!busy.contains(name) && worker.isDue()) {
                dispatch(name, worker);
            }
        }
    }

    private void dispatch(String name, ReceiverWorker worker) throws InterruptedException {
        busy.add(name);
        try {
            threads.execute(() -> {
                try {
                    worker.sendNext();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } catch (RuntimeException e) {
                    log.error("Delivery failed; will retry: receiver {}", name, e);
                } finally {
                    busy.remove(name);
                }
            });
        } catch (RejectedExecutionException e) {
            throw new InterruptedException("the term has ended");
        }
    }

    @Override
    protected void onClose() {
        threads.shutdownNow();
    }
}
