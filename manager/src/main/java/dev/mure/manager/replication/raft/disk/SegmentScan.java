package dev.mure.manager.replication.raft.disk;

import com.google.protobuf.CodedOutputStream;
import dev.mure.manager.state.limits.EntryLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Scans a log segment in Ratis' format: an 8-byte header, then records, each consisting of a length, an entry of that
 * length, and the CRC32C of both. The preallocated space after the records is zero.
 */
final class SegmentScan {

    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    /** The unit that a disk writes atomically. */
    private static final int SECTOR_BYTES = 512;
    private static final int MAX_LENGTH_BYTES = 5;
    private static final int CONTINUATION_BIT = 0x80;
    private static final int PAYLOAD_BITS = 0x7f;

    /**
     * The corruption found after the last intact record.
     *
     * @param description human-readable
     * @param torn true if it looks like a torn write: the file ends within the record, or a whole sector of the record
     *     was never written
     */
    record Damage(String description, boolean torn) {}

    /**
     * The readable part of a segment.
     *
     * @param lastTerm the term of the last intact entry; -1 if there is none
     * @param lastIndex the log index of that entry; the segment's first index minus one if there is none
     * @param end the offset after that entry
     */
    record Result(long lastTerm, long lastIndex, int end, Optional<Damage> damage) {}

    private final byte[] bytes;
    private int position = HEADER.length;
    private long lastTerm = -1;
    private long lastIndex;

    private SegmentScan(byte[] bytes, long firstIndex) {
        this.bytes = bytes;
        lastIndex = firstIndex - 1;
    }

    /** Scans the whole file. */
    static Result read(Path file, long firstIndex) throws IOException {
        return new SegmentScan(Files.readAllBytes(file), firstIndex).scan();
    }

    private Result scan() {
        Optional<Damage> damage = readHeader();
        while (damage.isEmpty() && position < bytes.length && bytes[position] != 0) {
            damage = readRecord();
        }
        if (damage.isEmpty() && !isZero(position, bytes.length)) {
            damage = damaged("there is no record of index " + (lastIndex + 1) + " before the data that follows",
                    Math.min(nextSector(position), bytes.length));
        }
        return new Result(lastTerm, lastIndex, Math.min(position, bytes.length), damage);
    }

    /**
     * Checks the header. A torn header, which is a prefix of the real one followed only by zeros, counts as an empty
     * segment.
     */
    private Optional<Damage> readHeader() {
        int mismatch = Arrays.mismatch(Arrays.copyOf(bytes, HEADER.length), HEADER);
        if (mismatch < 0) {
            return Optional.empty();
        }
        if (isZero(mismatch, bytes.length)) {
            position = bytes.length;
            return Optional.empty();
        }
        return Optional.of(new Damage("its header is damaged", false));
    }

    private Optional<Damage> readRecord() {
        int width = 0;
        long length = 0;
        boolean more = true;
        while (more) {
            if (position + width == bytes.length) {
                return damaged("the file ends in the record of index " + (lastIndex + 1), bytes.length + 1L);
            }
            byte next = bytes[position + width];
            length |= (long) (next & PAYLOAD_BITS) << (7 * width);
            width++;
            more = (next & CONTINUATION_BIT) != 0 && width < MAX_LENGTH_BYTES;
        }
        long end = position + width + length + Integer.BYTES;
        if (length > EntryLimit.ENTRY_BYTES
                || width != CodedOutputStream.computeUInt32SizeNoTag((int) length)) {
            return damaged("the record of index " + (lastIndex + 1) + " has an invalid length",
                    Math.min(nextSector(position + width - 1), bytes.length));
        }
        if (end > bytes.length) {
            return damaged("the file ends in the record of index " + (lastIndex + 1), end);
        }
        int checksumOffset = (int) end - Integer.BYTES;
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, checksumOffset - position);
        if (ByteBuffer.wrap(bytes).getInt(checksumOffset) != (int) crc.getValue()) {
            return damaged("the checksum of the record of index " + (lastIndex + 1) + " is wrong", end);
        }
        return readEntry(position + width, (int) length, (int) end);
    }

    private Optional<Damage> readEntry(int from, int length, int end) {
        try {
            LogEntryProto entry = LogEntryProto.parseFrom(ByteString.copyFrom(bytes, from, length));
            if (entry.getIndex() != lastIndex + 1) {
                return Optional.of(new Damage("index " + entry.getIndex() + " follows " + lastIndex, false));
            }
            lastIndex = entry.getIndex();
            lastTerm = entry.getTerm();
            position = end;
            return Optional.empty();
        } catch (InvalidProtocolBufferException e) {
            return Optional.of(new Damage("the record of index " + (lastIndex + 1) + " is not a log entry", false));
        }
    }

    /**
     * Reports corruption at the current position.
     *
     * @param end the offset up to which the file should have been written
     */
    private Optional<Damage> damaged(String description, long end) {
        boolean torn = end > bytes.length;
        for (int sector = position; sector < end && !torn; sector = nextSector(sector)) {
            torn = isZero(sector, (int) Math.min(nextSector(sector), end));
        }
        return Optional.of(new Damage(description, torn));
    }

    private static int nextSector(int offset) {
        return (offset / SECTOR_BYTES + 1) * SECTOR_BYTES;
    }

    private boolean isZero(int from, int to) {
        for (int i = from; i < Math.min(to, bytes.length); i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }
}
