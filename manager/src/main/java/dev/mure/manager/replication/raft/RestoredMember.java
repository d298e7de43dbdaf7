package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RatisProperties;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/**
 * Writes the data directory of the only member of a new Raft group, with a state from elsewhere as its first snapshot.
 * Members of the group that the state came from cannot communicate with it, whatever addresses they have.
 */
public final class RestoredMember {

    /** Position of the snapshot; the log starts after it. */
    private static final TermIndex SNAPSHOT_POSITION = TermIndex.valueOf(1, 1);

    private RestoredMember() {}

    /**
     * Writes the directory, which {@link RaftBootstrap#restart} then opens. The identity is written last, so that a
     * half-written directory is not mistaken for a member.
     *
     * @param settings the member's settings; its directory must not belong to a cluster
     * @param keys the directory's data keys
     * @throws RaftStartException if the directory belongs to a cluster, or cannot be written
     */
    public static RaftIdentity write(RaftSettings settings, DataKeys keys, String clusterId, String nodeId,
            ClusterState state) throws RaftStartException {
        if (RaftIdentity.load(settings).isPresent()) {
            throw new RaftStartException(settings.dataDir() + " belongs to a cluster already");
        }
        RaftIdentity identity = RaftIdentity.generate(clusterId, UUID.randomUUID(), nodeId);
        RaftProperties properties = RatisProperties.of(settings);
        try {
            RaftIdentity.beginCreation(settings);
            try (RaftStorage storage = RaftStorage.newBuilder()
                    .setDirectory(identity.groupDir(settings).toFile())
                    .setOption(RaftStorage.StartupOption.RECOVER)
                    .setLogCorruptionPolicy(RaftServerConfigKeys.Log.corruptionPolicy(properties))
                    .setStorageFreeSpaceMin(RaftServerConfigKeys.storageFreeSpaceMin(properties))
                    .build()) {
                storage.initialize();
                write(storage, settings, keys, identity, state);
            }
            identity.commit(settings);
            return identity;
        } catch (IOException e) {
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
    }

    private static void write(RaftStorage storage, RaftSettings settings, DataKeys keys, RaftIdentity identity,
            ClusterState state) throws IOException {
        Path current = storage.getStorageDir().getCurrentDir().toPath();
        Files.createDirectories(storage.getStorageDir().getStateMachineDir().toPath());
        SnapshotDirectory snapshots = new SnapshotDirectory(settings.snapshots().retained(), keys);
        snapshots.init(storage);
        boolean _ = snapshots.write(state, SNAPSHOT_POSITION);
        storage.getMetadataFile()
                .persist(RaftStorageMetadata.valueOf(SNAPSHOT_POSITION.getTerm(),
                        RaftPeerId.valueOf(identity.peerId())));
        DurableFiles.replace(current.resolve("raft-meta.conf"),
                ForcedRecovery
                        .singleMemberConfiguration(SNAPSHOT_POSITION, identity.peerId(), settings.advertisedAddress())
                        .toByteArray());
    }
}
