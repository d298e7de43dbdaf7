package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notes that every manager has the newest data key, so that snapshots stop handing it on to whoever has the one before: only then is an
 * old key worth nothing for what is written anew.
 */
public final class DataKeyConfirmation extends LeaderTask {

    /** A manager that got its keys just before a new one began may be under way to being admitted for so long. */
    static final Duration LATECOMERS = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(DataKeyConfirmation.class);

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier logIndex;
    private final LongPredicate allHave;
    private int awaited;
    private long position;

    /**
     * A settlement; {@link #start} sets it going.
     *
     * @param state applied here
     * @param logIndex how far the log is applied here
     * @param allHave whether every manager that votes is known to have the log committed so far
     * @param period how often it looks
     */
    public DataKeyConfirmation(long term, Decisions decisions, Supplier<ClusterState> state, LongSupplier logIndex,
            LongPredicate allHave, Duration period) {
        super("data-key-settlement-" + term, period);
        this.decisions = decisions;
        this.state = state;
        this.logIndex = logIndex;
        this.allHave = allHave;
    }

    @Override
    protected void look() throws InterruptedException {
        int newest = unsettled(state.get());
        if (newest == 0) {
            return;
        }
        if (newest != awaited) {
            awaited = newest;
            position = logIndex.getAsLong();
        }
        if (allHave.test(position)) {
            try {
                if (decisions.commit(settle(newest), period())) {
                    log.info("Every manager has data key {}", newest);
                }
            } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
                log.debug("Data key {} is not settled yet, trying again: {}", newest, e.getMessage());
            }
        }
    }

    /** The newest key, unless it is settled; 0 then. */
    private static int unsettled(ClusterState state) {
        return state.cluster()
                .map(Cluster::getEncryption)
                .filter(encryption -> encryption.getDataKeyId() != encryption.getSettledDataKeyId())
                .map(ClusterEncryption::getDataKeyId)
                .orElse(0);
    }

    /** Decides that a key is settled if it is the newest and has been for a while; answers whether it is. */
    static Decision<Boolean> settle(int key) {
        return (pending, now) -> pending.cluster()
                .filter(cluster -> due(cluster.getEncryption(), key, now))
                .map(cluster -> new DecisionResult<>(List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setEncryption(cluster.getEncryption().toBuilder().setSettledDataKeyId(key)))
                        .build()), Optional.empty(), true))
                .orElseGet(() -> DecisionResult.unchanged(false));
    }

    private static boolean due(ClusterEncryption encryption, int key, long now) {
        return encryption.getDataKeyId() == key && encryption.getSettledDataKeyId() != key
                && now - encryption.getDataKeySinceClockMillis() >= LATECOMERS.toMillis();
    }
}
