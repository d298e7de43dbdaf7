package dev.mure.manager.lifecycle.recovery;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.RestoredMember;
import dev.mure.manager.replication.raft.StateCopy;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.node.DataDirectory;
import dev.mure.node.Directories;
import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets a diverged manager's log and keys aside, and replaces them with a copy of another manager's state.
 *
 * <p>The manager keeps its Raft id and its vote, so no change of the membership is needed, which would take a quorum.
 * That is safe, because it has acknowledged no entry of the continued history, and the copy has the common ones.
 *
 * <p>The new files are complete before the first old one is moved, and the next start finishes an interrupted move.
 */
public final class StateReplacement {

    private static final Logger log = LoggerFactory.getLogger(StateReplacement.class);
    private static final String STAGING = "raft-replacement";
    private static final String OLD = "old";

    private final DataDirectory directory;
    private final Path staging;

    public StateReplacement(DataDirectory directory) {
        this.directory = directory;
        staging = directory.resolve(STAGING);
    }

    /**
     * Replaces the state of a closed member.
     *
     * @return the key that unlocks the new data keys; empty without autolock
     */
    public Optional<UnlockKey> replace(RaftSettings settings, RaftIdentity identity, StateCopy copy,
            RandomGenerator random) throws IOException {
        Optional<UnlockKey> unlockKey = stage(settings, identity, copy, random);
        finish();
        return unlockKey;
    }

    Optional<UnlockKey> stage(RaftSettings settings, RaftIdentity identity, StateCopy copy, RandomGenerator random)
            throws IOException {
        Directories.deleteTree(staging);
        DataDirectory staged = DataDirectory.open(staging);
        Files.createDirectory(staging.resolve(OLD));
        // The lost history may have introduced other keys under the same ids.
        Optional<UnlockKey> unlockKey = UnlockKey.from(copy.state().cluster().orElseThrow().getEncryption());
        DataKeys keys = new KeyFile(staged, random).create(
                KeyRing.empty(identity.clusterId()).with(KeyRing.keys(copy.header().getKeys())),
                new KeyLock(unlockKey, copy.state().index()));
        RestoredMember.writeReplacement(settings, staging, keys, identity, copy);
        return unlockKey;
    }

    /** Moves a complete replacement into place, or deletes an incomplete one. Call before the directory is read. */
    public void finish() throws IOException {
        if (RaftIdentity.existsIn(staging)) {
            setAside();
            for (String name : files()) {
                moveIfExists(staging.resolve(name), directory.resolve(name));
            }
            DurableFiles.sync(directory.path());
        }
        Directories.deleteTree(staging);
    }

    private void setAside() throws IOException {
        Path old = staging.resolve(OLD);
        if (!Files.exists(old)) {
            return;
        }
        for (String name : files().reversed()) {
            moveIfExists(directory.resolve(name), old.resolve(name));
        }
        DurableFiles.sync(old);
        Path archive = directory.resolve("raft-left-diverged-" + System.currentTimeMillis());
        Files.move(old, archive, StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.sync(staging);
        DurableFiles.sync(directory.path());
        log.warn("Lost history was accepted; this manager's data is set aside in {}", archive);
    }

    /** The identity comes last, because it marks a directory as complete. */
    private static List<String> files() {
        List<String> names = new ArrayList<>(KeyFile.FILES);
        names.addAll(RaftIdentity.MEMBER_FILES);
        return names;
    }

    private static void moveIfExists(Path source, Path target) throws IOException {
        if (Files.exists(source)) {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
