package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RatisProperties;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.VoteFile;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DurableFiles;
import dev.mure.v1.SnapshotHeader;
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

/** Writes the data directory of a member whose first snapshot is a state from elsewhere. */
public final class RestoredMember {

    /** Position of the snapshot; the log starts after it. */
    private static final TermIndex SNAPSHOT_POSITION = TermIndex.valueOf(1, 1);

    private RestoredMember() {}

    /**
     * Writes the directory of the only member of a new Raft group, which {@link RaftBootstrap#restart} then opens.
     * Members of the group that the state came from cannot communicate with it, whatever addresses they have. The
     * identity is written last, so that a half-written directory is not mistaken for a member.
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
        try {
            write(settings, keys, identity, state, SNAPSHOT_POSITION, ForcedRecovery
                    .singleMemberConfiguration(SNAPSHOT_POSITION, identity.peerId(), settings.advertisedAddress())
                    .toByteArray());
            identity.commit(settings);
            return identity;
        } catch (IOException e) {
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Writes the files with which a closed member continues from another member's state, the identity last.
     *
     * @param settings the member's settings; its own directory is only read
     * @param target the directory for the new files
     */
    public static void writeReplacement(RaftSettings settings, Path target, DataKeys keys, RaftIdentity identity,
            StateCopy copy) throws IOException {
        RaftSettings staged = settings.withDataDir(target);
        SnapshotHeader snapshot = copy.header().getSnapshot();
        write(staged, keys, identity, copy.state(), TermIndex.valueOf(snapshot.getRaftTerm(), snapshot.getRaftIndex()),
                copy.header().getConfiguration().toByteArray());
        // The member must not vote twice in a term.
        Path vote = VoteFile.path(identity.groupDir(settings).resolve("current"));
        if (VoteFile.readTerm(vote) >= snapshot.getRaftTerm()) {
            DurableFiles.replace(VoteFile.path(identity.groupDir(staged).resolve("current")), Files.readAllBytes(vote));
        }
        identity.commit(staged);
    }

    private static void write(RaftSettings settings, DataKeys keys, RaftIdentity identity, ClusterState state,
            TermIndex position, byte[] configuration) throws IOException {
        RaftProperties properties = RatisProperties.of(settings);
        RaftIdentity.beginCreation(settings);
        try (RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(identity.groupDir(settings).toFile())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setLogCorruptionPolicy(RaftServerConfigKeys.Log.corruptionPolicy(properties))
                .setStorageFreeSpaceMin(RaftServerConfigKeys.storageFreeSpaceMin(properties))
                .build()) {
            storage.initialize();
            Files.createDirectories(storage.getStorageDir().getStateMachineDir().toPath());
            SnapshotDirectory snapshots = new SnapshotDirectory(settings.snapshots().retained(), keys);
            snapshots.init(storage);
            boolean _ = snapshots.write(state, position);
            storage.getMetadataFile()
                    .persist(RaftStorageMetadata.valueOf(position.getTerm(), RaftPeerId.valueOf(identity.peerId())));
            DurableFiles.replace(VotersFile.ratisPath(settings, identity), configuration);
        }
    }
}
