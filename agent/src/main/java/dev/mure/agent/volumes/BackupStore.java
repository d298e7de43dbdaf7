package dev.mure.agent.volumes;

import dev.mure.node.DurableFiles;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.ExtractOrder;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The backups for which this node runs restic. Each volume has a directory for its mirror, repository and cache. */
final class BackupStore {

    /** Each restic may take all cores, and a gigabyte of memory. */
    private static final int MAX_CONCURRENT = 2;
    /** The file in a repository that names the move which brought it here. */
    private static final String MOVED_BY = "mure-moved-by";

    private final Semaphore turns = new Semaphore(MAX_CONCURRENT, true);
    private final VolumeDirectories volumes;
    private final String clusterId;
    private final VolumeSettings settings;

    @FunctionalInterface
    interface Work {
        void run() throws IOException, InterruptedException;
    }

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
        return new Restic(
                new ResticRunner(volume, repository, Files.createDirectories(root().resolve(volume)), settings));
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

    /** Deletes what only the volume's backup node needs. */
    void deleteMirror(String volume) throws IOException, InterruptedException {
        Path directory = root().resolve(volume);
        Mirror.deleteTree(directory.resolve("mirror"));
        Mirror.deleteTree(directory.resolve("cache"));
    }

    void deleteRepository(String volume, int number) throws IOException, InterruptedException {
        Path repository = repository(volume, number);
        Files.deleteIfExists(repository.resolve("config")); // Without it, what remains is no repository.
        Mirror.deleteTree(repository);
    }

    private Path repository(String volume, int number) throws IOException {
        return ResticRunner.localRepository(root().resolve(volume), number);
    }

    /** Returns the directory of a repository that another node may copy. */
    Path served(String volume, int number) throws IOException {
        Path repository = repository(volume, number);
        if (!Files.exists(repository.resolve("config"))) {
            throw VolumeException.permanent("repository " + repository + " has vanished");
        }
        return repository;
    }

    /** Copies another node's repository file by file, which preserves the snapshots' ids. Returns its number here. */
    int copyRepository(VolumeOrder order, Function<Mirror, VolumeReader> readers)
            throws IOException, InterruptedException {
        String volume = order.getVolume();
        int number = order.getCopyRepository().getFirstNumber();
        // The managers do not know a repository from before a restore of their state, or from a cancelled move.
        for (; Files.exists(repository(volume, number)); number++) {
            Path movedBy = repository(volume, number).resolve(MOVED_BY);
            if (Files.exists(movedBy) && Files.readString(movedBy).equals(order.getOperationId())) {
                break;
            }
        }
        Path repository = repository(volume, number);
        if (!Files.exists(repository)) {
            Mirror mirror = new Mirror(Files.createDirectories(incoming(volume).resolve("repository")));
            inTurn(() -> readers.apply(mirror).pass(VolumePassRequest.Kind.STOPPED));
            // Restic cannot tell that another host's locks are stale.
            Mirror.deleteTree(mirror.data().resolve("locks"));
            Files.createDirectory(mirror.data().resolve("locks"));
            DurableFiles.replace(mirror.data().resolve(MOVED_BY), order.getOperationId());
            Files.move(mirror.data(), repository, StandardCopyOption.ATOMIC_MOVE);
        }
        new Mirror(repository).sync();
        return number;
    }

    private Path incoming(String volume) throws IOException {
        return root().resolve(volume).resolve("incoming");
    }

    /** Deletes the unfinished copy of a repository. */
    void deleteIncoming(String volume) throws IOException, InterruptedException {
        Mirror.deleteTree(incoming(volume));
    }

    /** Waits until few enough other backups are at work. Restores do not wait. */
    void inTurn(Work work) throws IOException, InterruptedException {
        turns.acquire();
        try {
            work.run();
        } finally {
            turns.release();
        }
    }

    void verify(String volume, BackupRepository repository) throws IOException, InterruptedException {
        inTurn(restic(volume, repository).checks()::verify);
    }

    /** Fills a move's mirror from a snapshot. */
    void extract(ExtractOrder order, Mirror mirror, Consumer<TransferProgress> progress)
            throws IOException, InterruptedException {
        Restic restic = restic(order.getVolume(), order.getRepository());
        Restic.Extraction extraction = restic.planExtraction(order.getSnapshotId());
        VolumeSnapshot snapshot = extraction.snapshot();
        Path target = mirror.data().resolveSibling("extracted");
        mirror.setCompletedBy("");
        Mirror.deleteTree(target);
        Mirror.deleteTree(mirror.data());
        Files.createDirectory(mirror.data());
        Files.createDirectory(target);
        long freeBefore = settings.freeSpace().applyAsLong(target);
        restic.restore(extraction, target, () -> {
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
