package dev.mure.manager.replication.leader;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that every manager has the newest data key, so that snapshots stop including it wrapped with the previous
 * key. Only then is an old key useless for newly written data.
 */
public final class DataKeyConfirmation extends LeaderTask {

    /** Time for which a manager that received its keys just before a rotation may still be waiting for admission. */
    static final Duration JOIN_GRACE = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(DataKeyConfirmation.class);

    /** Reports how far the managers have applied the log. A manager stores a key before it applies the key's entry. */
    public interface Progress {

        /** True if every voter is known to have applied the log up to the index. May block for seconds. */
        boolean isAppliedByAll(long logIndex) throws InterruptedException;
    }

    private final LongSupplier logIndex;
    private final Progress progress;
    private int awaitedKeyId;
    private long awaitedLogIndex;

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param logIndex supplies the locally applied log index
     */
    public DataKeyConfirmation(TermContext term, LongSupplier logIndex, Progress progress, Duration period) {
        super("data-key-confirmation", term, period);
        this.logIndex = logIndex;
        this.progress = progress;
    }

    @Override
    protected void awaitWork() throws InterruptedException {
        ClusterState current = state();
        if (unconfirmedKeyId(current) == 0) {
            awaitNewerThan(current);
        }
    }

    @Override
    protected void poll() throws InterruptedException {
        int newestKeyId = unconfirmedKeyId(state());
        if (newestKeyId == 0) {
            return;
        }
        if (newestKeyId != awaitedKeyId) {
            awaitedKeyId = newestKeyId;
            awaitedLogIndex = logIndex.getAsLong();
        }
        if (progress.isAppliedByAll(awaitedLogIndex) && tryCommit(confirm(newestKeyId), period()).orElse(false)) {
            log.info("Every manager has data key {}", newestKeyId);
        }
    }

    /** Returns the id of the newest key if it is not confirmed yet, otherwise 0. */
    private static int unconfirmedKeyId(ClusterState state) {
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
    static Decision<Boolean> confirm(int keyId) {
        return (pending, now) -> pending.cluster()
                .filter(cluster -> isDue(cluster.getEncryption(), keyId, now))
                .map(cluster -> DecisionResult.of(List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setEncryption(cluster.getEncryption().toBuilder().setSettledDataKeyId(keyId)))
                        .build())))
                .orElseGet(() -> DecisionResult.unchanged(false));
    }

    private static boolean isDue(ClusterEncryption encryption, int keyId, long now) {
        return encryption.getDataKeyId() == keyId && encryption.getSettledDataKeyId() != keyId
                && now - encryption.getDataKeySinceClockMillis() >= JOIN_GRACE.toMillis();
    }
}
