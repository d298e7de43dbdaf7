package dev.mure.manager.replication.backup;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Timestamp;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.replication.raft.disk.SnapshotRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.Cluster;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Iterator;

/**
 * Reads and writes the content of a backup, format 1: a {@link SnapshotHeader} without the Raft position, then the
 * number of {@link SnapshotRecord}s that the header specifies. Each message is length-prefixed.
 */
public final class BackupContent {

    private static final int FORMAT = 1;
    private static final int BUFFER_BYTES = 1 << 16;

    private BackupContent() {}

    /**
     * Builds the header for a backup of the state.
     *
     * @param takenAt wall time
     * @param mureVersion the running version
     */
    public static BackupHeader header(ClusterState state, Instant takenAt, String mureVersion) {
        Cluster cluster = state.cluster().orElse(Cluster.getDefaultInstance());
        return BackupHeader.newBuilder()
                .setClusterId(cluster.getId())
                .setIndex(state.index())
                .setTakenAt(Timestamp.newBuilder().setSeconds(takenAt.getEpochSecond()))
                .setMureVersion(mureVersion)
                .setContentFormat(FORMAT)
                .setFeatureLevel(cluster.getFeatureLevel())
                .setNodes(state.nodes().size())
                .setServices(state.services().size())
                .setTasks(state.tasks().size())
                .build();
    }

    /** Writes the state. Does not close the stream. */
    public static void write(ClusterState state, OutputStream out) throws IOException {
        CodedOutputStream coded = CodedOutputStream.newInstance(out, BUFFER_BYTES);
        writeDelimited(coded, state.snapshotHeader().build());
        for (Iterator<SnapshotRecord> records = state.records().iterator(); records.hasNext();) {
            writeDelimited(coded, records.next());
        }
        coded.flush();
    }

    private static void writeDelimited(CodedOutputStream out, MessageLite message) throws IOException {
        out.writeUInt32NoTag(message.getSerializedSize());
        message.writeTo(out);
    }

    /**
     * Reads the state from a backup's content.
     *
     * @param header the backup's header
     * @throws UnsupportedEntryException if a newer version wrote the backup
     * @throws IOException if the stream cannot be read or does not hold a complete state; the message describes the
     *     problem
     */
    public static ClusterState read(BackupHeader header, InputStream in) throws IOException {
        requireSupported(header);
        CodedInputStream coded = CodedInputStream.newInstance(in, BUFFER_BYTES);
        try {
            SnapshotHeader snapshot = SnapshotHeader.parseFrom(coded.readByteArray());
            ClusterState state = SnapshotRecords.restore(snapshot, coded, SnapshotRecord::parseFrom);
            coded.resetSizeCounter();
            if (!coded.isAtEnd() || !matches(header, state)) {
                throw new IOException("is damaged: its content does not match its header");
            }
            return state;
        } catch (InvalidProtocolBufferException e) {
            throw new IOException("is damaged: " + e.getMessage(), e);
        }
    }

    private static void requireSupported(BackupHeader header) {
        if (header.getContentFormat() != FORMAT || header.getFeatureLevel() > FeatureLevel.CURRENT) {
            throw new UnsupportedEntryException("has content of format " + header.getContentFormat()
                    + " and feature level " + header.getFeatureLevel() + ", this version supports format " + FORMAT
                    + " and level " + FeatureLevel.CURRENT + ": use the version that wrote it, Mure "
                    + header.getMureVersion());
        }
    }

    private static boolean matches(BackupHeader header, ClusterState state) {
        return state.cluster().filter(cluster -> cluster.getId().equals(header.getClusterId())).isPresent()
                && state.index() == header.getIndex();
    }
}
