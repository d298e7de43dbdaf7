package dev.mure.manager.api.common;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;

/**
 * Hashes the state, to verify that managers that applied the same entries have identical state. A manager keeps what an
 * earlier or later release applied on it, so this hashes the converted objects, and leaves out the differences that no
 * conversion can remove.
 */
public final class StateDigest {

    /** Unknown fields were left by a newer release, which may have set them on some managers only. */
    private static final Parser<SnapshotRecord> KNOWN_FIELDS = DiscardUnknownFieldsParser.wrap(SnapshotRecord.parser());

    private StateDigest() {}

    /**
     * Returns the SHA-256 of the comparable content of a snapshot of the state, including its index and clock. Takes
     * about as long as writing and reading a snapshot in memory.
     */
    public static ByteString of(ClusterState state) {
        Hasher hasher = Hashing.sha256().newHasher();
        try (OutputStream out = Funnels.asOutputStream(hasher)) {
            // Both cleared fields depend on the expired requests.
            state.snapshotHeader().clearRequestHorizon().clearRecords().build().writeDelimitedTo(out);
            for (Iterator<SnapshotRecord> records = state.convertedRecords().iterator(); records.hasNext();) {
                SnapshotRecord record = records.next();
                if (!isExpiredRequest(record, state)) {
                    KNOWN_FIELDS.parseFrom(normalize(record).toByteString()).writeDelimitedTo(out);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteString.copyFrom(hasher.hash().asBytes());
    }

    /** A no-op request evicts the expired requests, but only on the releases that store no-ops. */
    private static boolean isExpiredRequest(SnapshotRecord record, ClusterState state) {
        return record.hasRequest()
                && record.getRequest().getClockMillis() < state.clockMillis() - Applier.REQUEST_RETENTION_MILLIS;
    }

    private static SnapshotRecord normalize(SnapshotRecord record) {
        if (record.hasTask()) {
            return record.toBuilder().setTask(normalize(record.getTask())).build();
        }
        // A manager may have applied entries on a release that dropped these.
        return record.toBuilder().clearEvents().clearEventHorizon().clearNoOps().build();
    }

    private static Task normalize(Task task) {
        Task.Builder normalized = task.toBuilder();
        // Older releases do not record this time, or the cause.
        normalized.getDesiredBuilder().clearClockMillis().clearStopCause();
        if (task.hasLeaving()) {
            normalized.getLeavingBuilder().getOrderBuilder().clearClockMillis().clearStopCause();
        }
        return normalized.build();
    }
}
