package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.VotersFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.impl.LogAuditor;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;

/** A running member, from one start to the next stop. Reads its log directly, so that no fault delays the checks. */
record Member(RaftMember raft, RaftSettings settings, RatisInternals internals, LogDisk disk) {

    String id() {
        return raft.peerId();
    }

    long appliedIndex() {
        return raft.feed().logIndex();
    }

    RaftConfiguration configuration() {
        return internals.division().getRaftConf();
    }

    /** Returns the index of the membership that a restart would read from its two files; -1 if there is none. */
    long storedMembershipIndex() {
        try {
            long index = VotersFile.configuration(settings, raft.identity()).map(LogEntryProto::getIndex).orElse(-1L);
            if (!Files.exists(VotersFile.path(settings))) {
                return index;
            }
            byte[] copy = Files.readAllBytes(VotersFile.path(settings));
            byte[] withoutChecksum = Arrays.copyOfRange(copy, Integer.BYTES, copy.length);
            return Math.max(index, LogEntryProto.parseFrom(withoutChecksum).getIndex());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the last committed entry; empty if it is not in the log, or the member has closed. */
    Optional<TermIndex> lastCommitted() {
        RaftLog log = internals.log();
        try {
            return Optional.ofNullable(log.getTermIndex(log.getLastCommittedIndex()));
        } catch (IllegalStateException | IllegalArgumentException closed) {
            return Optional.empty();
        }
    }

    /** True if the member abstains from elections. It would exit only if that lasted for many seconds. */
    boolean isLogDamaged() {
        try {
            return ((LogAuditor) internals.division().getStateMachine()).isLogDamaged();
        } catch (IllegalStateException | IllegalArgumentException closed) {
            return false;
        }
    }

    /** Returns the last entry of the log or the snapshot, as the member would name it in an election. */
    TermIndex lastEntry() {
        TermIndex last = internals.log().getLastEntryTermIndex();
        if (last != null) {
            return last;
        }
        SnapshotInfo snapshot = internals.division().getStateMachine().getLatestSnapshot();
        return snapshot == null ? TermIndex.INITIAL_VALUE : snapshot.getTermIndex();
    }

    /** Returns the term and the indexes, which change whenever the member makes progress. */
    String position() {
        return id() + " term " + raft.currentTerm() + " flushed " + internals.log().getFlushIndex() + " committed "
                + internals.log().getLastCommittedIndex() + " applied " + appliedIndex();
    }

    void withMonitor(Runnable action) {
        synchronized (internals.division()) {
            action.run();
        }
    }
}
