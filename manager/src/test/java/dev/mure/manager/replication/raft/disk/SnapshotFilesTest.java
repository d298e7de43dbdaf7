package dev.mure.manager.replication.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.TestKeys;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Directories;
import dev.mure.v1.SnapshotHeader;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
public class SnapshotFilesTest {

    @TempDir
    Path dir;
    private final SnapshotDirectory directory = new SnapshotDirectory(2, TestKeys.fresh());
    private final DataKeys keys = TestKeys.fresh();
    private Path stateMachineDir = Path.of("");

    @BeforeEach
    void setUp() throws Exception {
        stateMachineDir = dir.resolve("sm");
        initDirectory(directory, dir);
    }

    @Test
    void roundTripsTheState() throws Exception {
        ClusterState state = state(100);
        Path file = dir.resolve("file");
        SnapshotFile.write(file, state, TermIndex.valueOf(3, 17), keys);
        ClusterState restored = SnapshotFile.read(file, TermIndex.valueOf(3, 17), keys);
        assertThat(TestCluster.contents(restored)).isEqualTo(TestCluster.contents(state));

        SnapshotFile.write(file, ClusterState.empty(), TermIndex.valueOf(1, 0), keys);
        assertThat(SnapshotFile.read(file, TermIndex.valueOf(1, 0), keys).index()).isZero();
    }

    @Test
    void detectsCorruptionAtAnyOffset() throws Exception {
        Path file = dir.resolve("file");
        TermIndex position = TermIndex.valueOf(3, 17);
        SnapshotFile.write(file, state(20), position, keys);
        byte[] intact = Files.readAllBytes(file);
        Random random = new Random(4711);
        for (int i = 0; i < 300; i++) {
            byte[] corrupt = intact.clone();
            corrupt[random.nextInt(corrupt.length)] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, corrupt);
            assertThatThrownBy(() -> SnapshotFile.read(file, position, keys))
                    .isInstanceOf(SnapshotDamagedException.class)
                    .hasMessageContaining("checksum");
        }
        for (int length : List.of(0, 1, 3, 4, intact.length / 2, intact.length - 1)) {
            Files.write(file, Arrays.copyOf(intact, length));
            assertThatThrownBy(() -> SnapshotFile.read(file, position, keys))
                    .isInstanceOf(SnapshotDamagedException.class);
        }
        Files.write(file, intact);
        assertThatThrownBy(() -> SnapshotFile.read(file, TermIndex.valueOf(3, 18), keys))
                .isInstanceOf(SnapshotDamagedException.class);
    }

    @Test
    void detectsReorderedOmittedAndSubstitutedRecords() throws Exception {
        TermIndex position = TermIndex.valueOf(3, 17);
        List<byte[]> parts = parts(position);
        List<byte[]> other = parts(position);
        SnapshotHeader shorter = SnapshotHeader.parseFrom(parts.getFirst());
        shorter = shorter.toBuilder().setRecords(shorter.getRecords() - 1).build();
        List<List<byte[]>> altered = List.of(
                replaceParts(parts, 1, parts.get(2), 2, parts.get(1)),
                replaceParts(parts, 1, other.get(1), 2, parts.get(2)),
                replaceParts(parts, 0, other.getFirst(), 1, parts.get(1)),
                replaceParts(parts, 0, shorter.toByteArray(), 1, parts.get(1)));
        for (List<byte[]> content : altered) {
            Path file = dir.resolve("altered");
            write(file, content);
            assertThatThrownBy(() -> SnapshotFile.read(file, position, keys))
                    .isInstanceOf(SnapshotDamagedException.class)
                    .hasMessageContaining("was altered: its authentication tag is wrong");
        }
        Path same = dir.resolve("same");
        write(same, parts);
        assertThat(SnapshotFile.read(same, position, keys).index()).isEqualTo(20);
    }

    /** Writes a snapshot and returns its serialized header and records. */
    private List<byte[]> parts(TermIndex position) throws Exception {
        Path file = dir.resolve("parts");
        SnapshotFile.write(file, state(20), position, keys);
        CodedInputStream in = CodedInputStream.newInstance(Files.readAllBytes(file));
        List<byte[]> parts = new ArrayList<>();
        parts.add(in.readByteArray());
        long records = SnapshotHeader.parseFrom(parts.getFirst()).getRecords();
        for (long i = 0; i < records; i++) {
            parts.add(in.readByteArray());
        }
        return parts;
    }

    private static List<byte[]> replaceParts(List<byte[]> parts, int firstIndex, byte[] firstPart, int secondIndex,
            byte[] secondPart) {
        List<byte[]> changed = new ArrayList<>(parts);
        changed.set(firstIndex, firstPart);
        changed.set(secondIndex, secondPart);
        return changed;
    }

    /** Writes the parts with a valid checksum. */
    private static void write(Path file, List<byte[]> parts) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        for (byte[] part : parts) {
            out.writeByteArrayNoTag(part);
        }
        out.flush();
        CRC32C crc = new CRC32C();
        crc.update(bytes.toByteArray());
        bytes.write(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
        Files.write(file, bytes.toByteArray());
    }

    @Test
    void roundTripsAnUnencryptedState() throws Exception {
        DataKeys noKeys = TestKeys.of(KeyRing.empty(TestCluster.CLUSTER_ID));
        Path file = dir.resolve("clear");
        SnapshotFile.write(file, state(20), TermIndex.valueOf(3, 17), noKeys);
        for (DataKeys reader : List.of(noKeys, keys)) {
            assertThat(TestCluster.contents(SnapshotFile.read(file, TermIndex.valueOf(3, 17), reader)))
                    .isEqualTo(TestCluster.contents(state(20)));
        }
    }

    @Test
    void aSnapshotBecomesTheLatestOnlyWhenAdopted() throws Exception {
        assertThat(directory.write(state(3), TermIndex.valueOf(1, 3))).isTrue();
        assertThat(directory.getLatestSnapshot()).isNull();
        assertThat(directory.adopt()).contains(TermIndex.valueOf(1, 3));
        assertThat(directory.getLatestSnapshot()).isNotNull();
        Path file = stateMachineDir.resolve("snapshot.1_3");
        MD5FileUtil.verifySavedMD5(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
    }

    @Test
    void retainsOnlyTheNewestSnapshots() throws Exception {
        for (int i = 1; i <= 5; i++) {
            directory.write(state(i), TermIndex.valueOf(1, i));
            directory.adopt();
            directory.cleanupOldSnapshots(new SnapshotRetentionPolicy() {});
        }
        assertThat(Directories.list(stateMachineDir)).containsExactly(stateMachineDir.resolve("snapshot.1_4"),
                stateMachineDir.resolve("snapshot.1_4.md5"),
                stateMachineDir.resolve("snapshot.1_5"), stateMachineDir.resolve("snapshot.1_5.md5"));
    }

    @Test
    void removesIncompleteSnapshotsAtStart() throws Exception {
        directory.write(state(3), TermIndex.valueOf(1, 3));
        Files.writeString(stateMachineDir.resolve("snapshot.1_9.tmp"), "half");
        Files.writeString(stateMachineDir.resolve("snapshot.1_8"), "without its digest");
        assertThat(directory.rescan().orElseThrow().position()).isEqualTo(TermIndex.valueOf(1, 3));
        assertThat(Directories.list(stateMachineDir)).containsExactly(stateMachineDir.resolve("snapshot.1_3"),
                stateMachineDir.resolve("snapshot.1_3.md5"));
    }

    @Test
    void regeneratesTheDigestOfAnIntactSnapshot() throws Exception {
        directory.write(state(3), TermIndex.valueOf(1, 3));
        Path digest = stateMachineDir.resolve("snapshot.1_3.md5");
        byte[] validDigest = Files.readAllBytes(digest);
        byte[] wrongDigest = validDigest.clone();
        wrongDigest[0] = (byte) (validDigest[0] == 'a' ? 'b' : 'a');
        for (byte[] corrupt : List.of(wrongDigest, new byte[0], "nonsense".getBytes(StandardCharsets.US_ASCII))) {
            Files.write(digest, corrupt);
            assertThat(directory.rescan().orElseThrow().position()).isEqualTo(TermIndex.valueOf(1, 3));
            assertThat(digest).hasBinaryContent(validDigest);
        }
        Files.delete(digest);
        assertThat(directory.rescan()).isPresent();
        assertThat(digest).hasBinaryContent(validDigest);
    }

    @Test
    void rollsBackAnInterruptedDirectorySwap() throws Exception {
        directory.write(state(3), TermIndex.valueOf(1, 3));
        Files.move(stateMachineDir, dir.resolve("sm.tmp20260101"));
        Files.createDirectories(dir.resolve("tmp").resolve("snapshot-1").resolve("half"));
        initDirectory(directory, dir);
        assertThat(directory.rescan().orElseThrow().position()).isEqualTo(TermIndex.valueOf(1, 3));
        assertThat(dir.resolve("tmp")).doesNotExist();
        assertThat(dir.resolve("sm.tmp20260101")).doesNotExist();
    }

    @Test
    void leftoversOfAFinishedSwapAreRemoved() throws Exception {
        directory.write(state(3), TermIndex.valueOf(1, 3));
        Files.createDirectories(dir.resolve("sm.tmp20260101").resolve("old"));
        initDirectory(directory, dir);
        assertThat(directory.rescan()).isPresent();
        assertThat(dir.resolve("sm.tmp20260101")).doesNotExist();
    }

    /** Initializes the snapshot directory under {@code dir} and returns it. */
    public static SnapshotDirectory initDirectory(SnapshotDirectory directory, Path dir) throws Exception {
        directory.init(new StubStorage(dir.toFile()));
        return directory;
    }

    public static ClusterState state(int transactions) {
        ClusterState state = ClusterState.empty();
        for (int i = 0; i < transactions; i++) {
            state = Applier.apply(state, TestCluster.put(1, "node" + i % 50, "name " + i), 1).state();
        }
        return state;
    }

    /** Storage stub that provides only the directories. */
    private record StubStorage(File root) implements RaftStorage {
        @Override
        public void initialize() {}

        @Override
        public RaftStorageDirectory getStorageDir() {
            return new RaftStorageDirectory() {
                @Override
                public File getRoot() {
                    return root;
                }

                @Override
                public boolean isHealthy() {
                    return true;
                }
            };
        }

        @Override
        public RaftStorageMetadataFile getMetadataFile() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CorruptionPolicy getLogCorruptionPolicy() {
            return CorruptionPolicy.EXCEPTION;
        }

        @Override
        public void close() {}
    }
}
