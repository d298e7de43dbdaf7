package dev.mure.manager.replication.raft.disk;

import com.google.protobuf.CodedInputStream;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.LongStream;

/** Reads the length-prefixed records of a snapshot or a backup lazily, so that they are never all in memory. */
public final class SnapshotRecords {

    /** Parses one stored record. */
    @FunctionalInterface
    public interface Decoder {
        SnapshotRecord decode(byte[] stored) throws IOException;
    }

    private SnapshotRecords() {}

    public static ClusterState restore(SnapshotHeader header, CodedInputStream in, Decoder decoder) throws IOException {
        try {
            return ClusterState.restore(header,
                    LongStream.range(0, header.getRecords()).mapToObj(_ -> read(in, decoder)).iterator());
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static SnapshotRecord read(CodedInputStream in, Decoder decoder) {
        try {
            in.resetSizeCounter();
            return decoder.decode(in.readByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
