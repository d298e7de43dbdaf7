package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Directories;
import dev.mure.node.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the snapshots on disk: {@code sm/snapshot.TERM_INDEX}, each with an {@code .md5} file. A snapshot is first
 * written and later adopted on the apply thread; Ratis sees only adopted snapshots. The directory must contain nothing
 * else, because Ratis replaces it entirely when a snapshot arrives from another member.
 */
public final class SnapshotDirectory implements StateMachineStorage {

    private static final Logger log = LoggerFactory.getLogger(SnapshotDirectory.class);
    private static final Pattern NAME = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
    private static final Comparator<TermIndex> BY_INDEX = Comparator.comparingLong(TermIndex::getIndex);

    /** A snapshot file and its log position. */
    public record StoredSnapshot(TermIndex position, Path file) {}

    private final int retained;
    private final DataKeys keys;
    private volatile @Nullable Path directory;
    private volatile @Nullable SingleFileSnapshotInfo adopted;

    /**
     * Incremented when the directory is about to be replaced, so that a snapshot being written for the old directory is
     * not published.
     */
    private int generation;
    private @Nullable SingleFileSnapshotInfo written;

    /**
     * Creates an instance, which is usable after {@link #init}.
     *
     * @param retained the number of snapshot files to retain
     * @param keys the keys that encrypt and decrypt snapshots
     */
    public SnapshotDirectory(int retained, DataKeys keys) {
        this.retained = retained;
        this.keys = keys;
    }

    /** Called before the log is opened, while nothing else is running. */
    @Override
    public void init(RaftStorage storage) throws IOException {
        SnapshotSwapRepair.repair(storage.getStorageDir().getRoot().toPath());
        directory = storage.getStorageDir().getStateMachineDir().toPath();
    }

    /** Adopts the latest snapshot on disk, and deletes incomplete ones. */
    public synchronized Optional<StoredSnapshot> rescan() throws IOException {
        Optional<StoredSnapshot> newest = Optional.empty();
        for (Path path : Directories.list(dir())) {
            Optional<TermIndex> position = position(path);
            if (position.isEmpty() ? path.toString().endsWith(".tmp") : isIncomplete(path)) {
                Files.delete(path);
            } else if (position.isPresent()) {
                StoredSnapshot snapshot = new StoredSnapshot(position.get(), path);
                newest = Stream.concat(newest.stream(), Stream.of(snapshot))
                        .max(Comparator.comparing(StoredSnapshot::position, BY_INDEX));
            }
        }
        written = null;
        adopted = newest.isPresent() ? info(newest.get(), digest(newest.get().file())) : null;
        return newest;
    }

    private static boolean isIncomplete(Path snapshot) throws IOException {
        return !Files.exists(md5File(snapshot)) && !SnapshotFile.isIntact(snapshot);
    }

    /**
     * Returns a snapshot's MD5 and repairs its digest file. That file exists only for Ratis, which sends the digest to
     * other members; a wrong digest would make them reject the snapshot.
     */
    private static MD5Hash digest(Path snapshot) throws IOException {
        MD5Hash digest = MD5FileUtil.computeMd5ForFile(snapshot.toFile());
        String digestFile =
                Files.exists(md5File(snapshot)) ? Files.readString(md5File(snapshot), StandardCharsets.ISO_8859_1) : "";
        if (!digestFile.startsWith(digest + " ") && SnapshotFile.isIntact(snapshot)) {
            log.warn("{} is missing or damaged; recreating it", md5File(snapshot));
            MD5FileUtil.saveMD5File(snapshot.toFile(), digest);
        }
        return digest;
    }

    /**
     * Writes a snapshot, which takes effect once it is adopted.
     *
     * @return true if the snapshot was published; false if the directory was replaced meanwhile
     */
    public boolean write(ClusterState state, TermIndex position) throws IOException {
        int startGeneration = generation();
        StoredSnapshot target = new StoredSnapshot(position,
                dir().resolve("snapshot." + position.getTerm() + "_" + position.getIndex()));
        Path temporary = target.file().resolveSibling(target.file().getFileName() + ".tmp");
        try {
            return publish(startGeneration, temporary, target, SnapshotFile.write(temporary, state, position, keys));
        } finally {
            // An incomplete file would take the space that the log needs.
            Files.deleteIfExists(temporary);
        }
    }

    /** Reads the state from a snapshot. */
    public ClusterState read(StoredSnapshot snapshot) throws IOException {
        return SnapshotFile.read(snapshot.file(), snapshot.position(), keys);
    }

    private synchronized boolean publish(int startGeneration, Path temporary, StoredSnapshot target, MD5Hash md5)
            throws IOException {
        if (generation != startGeneration) {
            return false;
        }
        DurableFiles.publish(temporary, target.file());
        MD5FileUtil.saveMD5File(target.file().toFile(), md5);
        DurableFiles.sync(dir());
        written = info(target, md5);
        return true;
    }

    private synchronized int generation() {
        return generation;
    }

    /**
     * Discards snapshots that are being written, because the directory is about to be replaced. Waits for a publication
     * in progress.
     */
    public synchronized void invalidatePendingWrites() {
        generation++;
    }

    /** Makes the latest written snapshot visible to Ratis. Apply thread only. */
    public synchronized Optional<TermIndex> adopt() {
        SingleFileSnapshotInfo next = written;
        if (next != null) {
            adopted = next;
            written = null;
        }
        return Optional.ofNullable(adopted).map(SnapshotInfo::getTermIndex);
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return adopted;
    }

    /** Returns the latest adopted snapshot. */
    public Optional<StoredSnapshot> newest() {
        return Optional.ofNullable(adopted)
                .map(info -> new StoredSnapshot(info.getTermIndex(), info.getFile().getPath()));
    }

    /** Returns the size of the latest adopted snapshot; 0 if there is none. */
    public long newestBytes() {
        return newest().map(snapshot -> snapshot.file().toFile().length()).orElse(0L);
    }

    /** Retains the newest files; never deletes the adopted snapshot. */
    @Override
    public synchronized void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
        SingleFileSnapshotInfo newest = adopted;
        if (newest == null) {
            return;
        }
        List<Path> old = Directories.list(dir()).stream()
                .filter(path -> position(path).filter(termIndex -> termIndex.getIndex() <= newest.getIndex())
                        .isPresent())
                .sorted(Comparator.comparing((Path path) -> position(path).orElseThrow(), BY_INDEX).reversed())
                .skip(retained)
                .toList();
        for (Path path : old) {
            log.debug("Deleting {}", path);
            Files.deleteIfExists(path);
            Files.deleteIfExists(md5File(path));
        }
    }

    @Override
    public void format() {
        // Nothing to prepare.
    }

    private Path dir() {
        Path dir = directory;
        if (dir == null) {
            throw new IllegalStateException("not initialised");
        }
        return dir;
    }

    private static SingleFileSnapshotInfo info(StoredSnapshot snapshot, MD5Hash md5) {
        return new SingleFileSnapshotInfo(new FileInfo(snapshot.file(), md5), snapshot.position());
    }

    private static Path md5File(Path file) {
        File digestFile = MD5FileUtil.getDigestFileForFile(file.toFile());
        return digestFile.toPath();
    }

    /**
     * Returns the position of the completely received snapshot that is about to replace this directory. Deletes
     * partially received snapshots.
     *
     * @param incomingDir contains one subdirectory for each snapshot that the leader started to send
     */
    public static Optional<TermIndex> findReceived(Path incomingDir) throws IOException {
        Optional<TermIndex> received = Optional.empty();
        for (Path transferDir : Directories.list(incomingDir)) {
            Optional<TermIndex> position = Directories.list(transferDir).stream()
                    .filter(file -> Files.exists(md5File(file)))
                    .flatMap(file -> position(file).stream())
                    .findFirst();
            if (position.isEmpty()) {
                Directories.deleteTree(transferDir);
            }
            received = received.or(() -> position);
        }
        return received;
    }

    /** Parses the position from a snapshot's file name; empty for any other file. */
    public static Optional<TermIndex> position(Path path) {
        Matcher matcher = NAME.matcher(String.valueOf(path.getFileName()));
        return matcher.matches()
                ? Optional.of(TermIndex.valueOf(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2))))
                : Optional.empty();
    }

    /**
     * Recovers from a crash during snapshot installation. Ratis replaces {@code sm/} with an incoming snapshot in two
     * renames: {@code sm} to {@code sm.tmpDATE}, then {@code tmp/snapshot-ID} to {@code sm}. A crash between them leaves no
     * {@code sm}. The old directory still matches the log, so it is restored, and the leader resends its snapshot.
     */
    private static final class SnapshotSwapRepair {

        private static final Logger log = LoggerFactory.getLogger(SnapshotSwapRepair.class);

        private SnapshotSwapRepair() {}

        static void repair(Path groupDir) throws IOException {
            Path directory = groupDir.resolve("sm");
            List<Path> replaced = Directories.list(groupDir).stream()
                    .filter(path -> String.valueOf(path.getFileName()).startsWith("sm.tmp"))
                    .toList();
            if (!Files.exists(directory)) {
                if (replaced.isEmpty()) {
                    Files.createDirectories(directory);
                } else {
                    Path newest = replaced.getLast();
                    log.warn("A snapshot was being installed when this manager stopped; reverting to {}", newest);
                    Files.move(newest, directory, StandardCopyOption.ATOMIC_MOVE);
                }
                DurableFiles.sync(groupDir);
            }
            for (Path leftover : replaced) {
                Directories.deleteTree(leftover);
            }
            Directories.deleteTree(groupDir.resolve("tmp"));
        }
    }
}
