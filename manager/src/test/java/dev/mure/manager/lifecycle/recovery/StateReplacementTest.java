package dev.mure.manager.lifecycle.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.RestoredMember;
import dev.mure.manager.replication.raft.StateCopy;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.VoteFile;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.node.Directories;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import dev.mure.v1.StateCopyHeader;
import dev.mure.v1.Transaction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateReplacementTest {

    private static final String CLUSTER = "c";
    private static final long TERM = 3;

    private final Random random = new Random(1);
    private final KeyRing newKeys = KeyRing.generate(CLUSTER, 1, random);
    private final UnlockKey unlockKey = UnlockKey.generate(random);

    @TempDir
    Path path;

    private DataDirectory directory;
    private RaftSettings settings;
    private RaftIdentity identity;
    private KeyRing oldKeys;
    private StateCopy copy;

    @BeforeEach
    void createMember() throws Exception {
        directory = DataDirectory.open(path);
        settings = RaftSettings.of(path, "127.0.0.1", 1, "127.0.0.1:1");
        oldKeys = KeyRing.generate(CLUSTER, 1, random);
        ClusterState state = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
                .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId(CLUSTER).setEncryption(
                        ClusterEncryption.newBuilder().setUnlockKey(ByteString.copyFrom(unlockKey.encoded())))))
                .build()).state();
        identity = RestoredMember.write(settings, new KeyFile(directory, random).create(oldKeys), CLUSTER, "n1", state);
        copy = new StateCopy(StateCopyHeader.newBuilder()
                .setSnapshot(state.snapshotHeader().setRaftTerm(TERM).setRaftIndex(40))
                .setConfiguration(ByteString.copyFrom(Files.readAllBytes(VotersFile.ratisPath(settings, identity))))
                .setKeys(newKeys.toProto())
                .build(), state);
    }

    private Path voteFile() {
        return VoteFile.path(identity.groupDir(settings).resolve("current"));
    }

    private void assertReplaced() throws Exception {
        assertThat(RaftIdentity.load(settings)).contains(identity);
        assertThat(identity.groupDir(settings).resolve("sm")).isDirectoryContaining("glob:**3_40*");
        assertThat(new KeyFile(directory, random).isLocked()).isTrue();
        assertThat(new KeyFile(directory, random).unlock(CLUSTER, unlockKey).ring().toProto())
                .isEqualTo(newKeys.toProto());
        assertThat(path.resolve("raft-replacement")).doesNotExist();
        List<Path> aside = Directories.list(path).stream()
                .filter(file -> file.getFileName().toString().startsWith("raft-left-")).toList();
        assertThat(aside).hasSize(1);
        assertThat(RaftIdentity.load(settings.withDataDir(aside.getFirst()))).contains(identity);
        assertThat(new KeyFile(DataDirectory.open(aside.getFirst()), random).open(CLUSTER, Optional.empty()).ring()
                .toProto()).isEqualTo(oldKeys.toProto());
    }

    @Test
    void setsTheOldDataAsideAndAdvancesTheTerm() throws Exception {
        assertThat(new StateReplacement(directory).replace(settings, identity, copy, random)).contains(unlockKey);

        assertReplaced();
        assertThat(VoteFile.readTerm(voteFile())).isEqualTo(TERM);
    }

    @Test
    void keepsALaterVote() throws Exception {
        Files.writeString(voteFile(), "term=9\nvotedFor=other\n");

        var _ = new StateReplacement(directory).replace(settings, identity, copy, random);

        assertThat(voteFile()).content().contains("term=9", "votedFor=other");
    }

    /** Repeats the first moves of the replacement by hand, as a process that is killed would leave them. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 4, 5, 6, 7})
    void theNextStartFinishesAnInterruptedReplacement(int moves) throws Exception {
        var _ = new StateReplacement(directory).stage(settings, identity, copy, random);
        String[][] steps = {{"raft-identity", "raft-replacement/old/raft-identity"},
            {"raft", "raft-replacement/old/raft"}, {"data-keys.kek", "raft-replacement/old/data-keys.kek"},
            {"data-keys", "raft-replacement/old/data-keys"}, {"raft-replacement/old", "raft-left-diverged-1"},
            {"raft-replacement/data-keys", "data-keys"}, {"raft-replacement/raft", "raft"}};
        for (int i = 0; i < moves; i++) {
            Files.move(path.resolve(steps[i][0]), path.resolve(steps[i][1]));
        }

        new StateReplacement(directory).finish();

        assertReplaced();
    }

    @Test
    void anIncompleteReplacementChangesNothing() throws Exception {
        var _ = new StateReplacement(directory).stage(settings, identity, copy, random);
        Files.delete(path.resolve("raft-replacement/raft-identity"));

        new StateReplacement(directory).finish();

        assertThat(path.resolve("raft-replacement")).doesNotExist();
        assertThat(VoteFile.readTerm(voteFile())).isEqualTo(1);
        assertThat(new KeyFile(directory, random).isLocked()).isFalse();
    }
}
