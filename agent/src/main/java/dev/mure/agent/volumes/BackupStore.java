package dev.mure.agent.volumes;

import dev.mure.features.ProtoTime;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.ExtractOrder;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The backups for which this node runs restic. Each volume has a directory for its mirror, repository and cache. */
final class BackupStore {

    private static final int MAX_LIVE_PASSES = 3;
    /** Another live pass would not shorten the pause after a pass that has copied this little. */
    private static final long FEW_BYTES = 16 << 20;

    private final VolumeDirectories volumes;
    private final String clusterId;
    private final VolumeSettings settings;

    BackupStore(VolumeDirectories volumes, String clusterId, VolumeSettings settings) {
        this.volumes = volumes;
        this.clusterId = clusterId;
        this.settings = settings;
    }

    /** Repositories outlive the node's membership, and another cluster has other passwords. */
    private Path root() throws IOException {
        return Files.createDirectories(volumes.stateDirectory().resolve(clusterId));
    }

    Restic restic(String volume, BackupRepository repository) throws IOException {
        VolumeOrderRunner.requireValidName(volume);
        return new Restic(volume, repository, Files.createDirectories(root().resolve(volume)), settings);
    }

    Mirror mirror(String volume) throws IOException {
        return new Mirror(Files.createDirectories(root().resolve(volume).resolve("mirror").resolve(Restic.DATA)));
    }

    /** Returns the volumes that have a directory. */
    List<String> list() throws IOException {
        try (Stream<Path> directories = Files.list(root())) {
            return directories.map(directory -> directory.getFileName().toString()).toList();
        }
    }

    /** Deletes all of a volume's directory except the repository. */
    void deleteMirror(String volume) throws IOException, InterruptedException {
        Path directory = root().resolve(volume);
        Mirror.deleteTree(directory.resolve("mirror"));
        Mirror.deleteTree(directory.resolve("cache"));
    }

    void deleteRepository(String volume) throws IOException, InterruptedException {
        Path repository = Restic.localRepository(root().resolve(volume));
        Files.deleteIfExists(repository.resolve("config")); // Without it, what remains is no repository.
        Mirror.deleteTree(repository);
    }

    VolumeResult.Builder backUp(VolumeOrder order, VolumeReader reader) throws IOException, InterruptedException {
        // The first copy comes before the command, so that a dump is not much older than its snapshot.
        Mirror mirror = mirror(order.getVolume());
        if (mirror.mark().isEmpty()) {
            catchUp(reader);
        }
        // Without its command, a backup is consistent only if the tasks stay stopped.
        VolumePassRequest.Kind last =
                reader.runBefore() ? VolumePassRequest.Kind.PAUSED : VolumePassRequest.Kind.STOPPED;
        catchUp(reader);
        VolumeReader.Pass paused = reader.pass(last);
        long size = TreeSize.of(mirror.data(), ToolProcess.Check.NONE).getSizeBytes();
        VolumeResult.Builder result = VolumeResult.newBuilder().setPause(ProtoTime.toProto(paused.pause()));
        for (BackupRepository repository : order.getBackup().getRepositoriesList()) {
            SnapshotResult.Builder saved = SnapshotResult.newBuilder();
            try {
                Restic restic = restic(order.getVolume(), repository);
                saved.setSnapshot(restic.backUp(mirror.data(), paused.time(), size, order.getBackup().getSeries()));
                restic.forget(order.getBackup().getKeep(), order.getBackup().getSeries());
            } catch (IOException e) {
                saved.setError((saved.hasSnapshot() ? "old snapshots were not removed: " : "")
                        + VolumeException.of(e).reason());
            }
            result.addSnapshots(saved);
        }
        return result;
    }

    /** Runs live passes. One may fail because a file shrinks while it is read. */
    private static void catchUp(VolumeReader reader) throws IOException, InterruptedException {
        long previous = Long.MAX_VALUE;
        for (int pass = 1; pass <= MAX_LIVE_PASSES; pass++) {
            try {
                long changed = reader.pass(VolumePassRequest.Kind.LIVE).changedBytes();
                if (changed <= FEW_BYTES || changed > previous / 2) {
                    return;
                }
                previous = changed;
            } catch (VolumeException e) {
                if (!e.isRetryable() || pass == MAX_LIVE_PASSES) {
                    throw e;
                }
            }
        }
    }

    /** Fills a move's mirror from a snapshot. */
    void extract(ExtractOrder order, Mirror mirror, Consumer<TransferProgress> progress)
            throws IOException, InterruptedException {
        Restic restic = restic(order.getVolume(), order.getRepository());
        VolumeSnapshot snapshot = restic.find(order.getSnapshotId());
        Path target = mirror.data().resolveSibling("extracted");
        mirror.setCompletedBy("");
        Mirror.deleteTree(target);
        Mirror.deleteTree(mirror.data());
        Files.createDirectory(mirror.data());
        Files.createDirectory(target);
        settings.requireSpace(target, snapshot.getSizeBytes());
        long freeBefore = settings.freeSpace().applyAsLong(target);
        restic.restore(snapshot, target, () -> {
            settings.requireSpace(target, 0);
            // An estimate, because restic 0.14 reports no progress.
            long used = freeBefore - settings.freeSpace().applyAsLong(target);
            progress.accept(TransferProgress.newBuilder().setDoneBytes(Math.clamp(used, 0, snapshot.getSizeBytes()))
                    .setTotalBytes(snapshot.getSizeBytes()).build());
        });
        Files.move(target.resolve(Restic.DATA), mirror.data(), StandardCopyOption.ATOMIC_MOVE);
        mirror.sync();
    }
}
