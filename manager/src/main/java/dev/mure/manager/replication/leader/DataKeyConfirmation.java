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
 * Records that every manager has the newest data key, so that snapshots stop including it wrapped with the previous
 * key. Only then is an old key useless for newly written data.
 */
public final class DataKeyConfirmation extends LeaderTask {

    /** Time for which a manager that received its keys just before a rotation may still be waiting for admission. */
    static final Duration LATECOMERS = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(DataKeyConfirmation.class);

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier logIndex;
    private final LongPredicate allHave;
    private int awaited;
    private long position;

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     * @param logIndex supplies the locally applied log index
     * @param committedByAll tests if every voter is known to have committed the log up to an index
     * @param period the poll interval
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

    /** Returns the id of the newest key if it is not confirmed yet, otherwise 0. */
    private static int unsettled(ClusterState state) {
        return state.cluster()
                .map(Cluster::getEncryption)
                .filter(encryption -> encryption.getDataKeyId() != encryption.getSettledDataKeyId())
                .map(ClusterEncryption::getDataKeyId)
                .orElse(0);
    }

    /**
     * Returns a decision that confirms a key if it has been the newest for at least {@link #JOIN_GRACE}. The response
     * is true if the decision confirmed the key.
     */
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
