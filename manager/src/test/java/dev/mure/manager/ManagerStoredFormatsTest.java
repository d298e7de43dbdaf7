package dev.mure.manager;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.TextFormat;
import dev.mure.backup.BackupReader;
import dev.mure.features.UnknownFields;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.operations.object.DeployedContent;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.PathSurveys;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.backup.BackupContent;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.node.Directories;
import dev.mure.testing.StoredSamples;
import dev.mure.trust.Certificates;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DesiredState;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FileVersion;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TrackedProblem;
import dev.mure.v1.TrafficWatch;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeData;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that what earlier releases have stored loads completely. The samples of the baselines come from
 * {@code integration-tests/store-samples}, and most other backups from {@code stored/*.sh}.
 */
class ManagerStoredFormatsTest {

    private static final String ADDRESS = "127.73.7.1";
    private static final int RAFT_PORT = 17_371;
    private static final int MAX_PRINTED_BYTES = 24;

    /** The types of the samples that are a single message, by extension. */
    private static final Map<String, Parser<? extends Message>> MESSAGE_TYPES = Map.ofEntries(
            entry("backups", VolumeBackups.parser()),
            entry("binds", BindRecord.parser()),
            entry("chain", HostCondition.DroppingChain.parser()),
            entry("cluster", Cluster.parser()),
            entry("container", ContainerStatus.parser()),
            entry("deployment", StackDeployment.parser()),
            entry("description", NodeDescription.parser()),
            entry("desired", DesiredState.parser()),
            entry("failures", FailureHistory.parser()),
            entry("location", BackupLocation.parser()),
            entry("membership", NetworkMembership.parser()),
            entry("mutation", Mutation.parser()),
            entry("node", Node.parser()),
            entry("path", PathCopy.parser()),
            entry("pending", ExplainPending.parser()),
            entry("problem", TrackedProblem.parser()),
            entry("record", SnapshotRecord.parser()),
            entry("revision", Revision.parser()),
            entry("rollout", Rollout.parser()),
            entry("routes", SettledRoutes.parser()),
            entry("service", Service.parser()),
            entry("slot", SlotProgress.parser()),
            entry("spec", TaskSpec.parser()),
            entry("stack", Stack.parser()),
            entry("status", TaskStatus.parser()),
            entry("task", Task.parser()),
            entry("version", FileVersion.parser()),
            entry("volume", NamedObject.parser()),
            entry("volume-data", VolumeData.parser()),
            entry("watch", TrafficWatch.parser()));

    @TempDir
    Path directory;

    static List<String> backups() throws IOException {
        return StoredSamples.names().stream().filter(name -> name.endsWith(".mure"))
                .map(name -> name.replace(".mure", "")).toList();
    }

    /** Each has a snapshot, log entries after it, and a backup of its last state. */
    static List<String> dataDirectories() throws IOException {
        List<String> names = new ArrayList<>(List.of("format-1", "format-2", "events"));
        names.addAll(StoredSamples.baselines());
        return names;
    }

    @ParameterizedTest
    @MethodSource("backups")
    void aBackupHasTheExpectedContent(String name) throws IOException {
        ClusterState saved = readBackup(name);

        assertThat(saved.records()).allSatisfy(record -> assertThat(UnknownFields.findFirst("it", record)).isEmpty());
        StoredSamples.assertText(name, format(saved));
    }

    @Test
    void singleMessagesHaveTheExpectedContent() throws IOException {
        List<String> lines = new ArrayList<>();
        for (String name : StoredSamples.names()) {
            String extension = name.substring(name.lastIndexOf('.') + 1);
            if (!Set.of("mure", "zip", "txt", "sh").contains(extension)) {
                Message message = Objects.requireNonNull(MESSAGE_TYPES.get(extension), "the type of " + name)
                        .parseFrom(read(name));
                assertThat(UnknownFields.findFirst(name, message)).isEmpty();
                lines.addAll(format(name, message));
            }
        }
        StoredSamples.assertText("messages", lines);
    }

    @ParameterizedTest
    @MethodSource("dataDirectories")
    void aDataDirectoryHasTheStateOfItsBackup(String name) throws Exception {
        StoredSamples.unpack(name + ".zip", directory);
        ClusterState saved = readBackup(name);
        ClusterState opened = openDataDirectory(saved.index());

        assertThat(opened.records().map(record -> withoutUnsavedTime(record, saved)))
                .containsExactlyElementsOf(saved.records().toList());
        assertThat(StateDigest.of(opened)).isEqualTo(StateDigest.of(saved));
    }

    /** One manager may replay the entries that another has in its snapshot, as an earlier release applied them. */
    @ParameterizedTest
    @MethodSource("dataDirectories")
    void replayingTheWholeLogGivesTheDigestOfTheBackup(String name) throws Exception {
        StoredSamples.unpack(name + ".zip", directory);
        Path snapshots = RaftIdentity.load(settings()).orElseThrow().groupDir(settings()).resolve("sm");
        assertThat(snapshots).isNotEmptyDirectory();
        Directories.deleteTree(snapshots);
        ClusterState saved = readBackup(name);

        assertThat(StateDigest.of(openDataDirectory(saved.index()))).isEqualTo(StateDigest.of(saved));
    }

    @ParameterizedTest
    @MethodSource("backups")
    void convertingTwiceChangesNothing(String name) throws IOException {
        ClusterState once = readBackup(name);
        ClusterState twice = ClusterState.restore(once.snapshotHeader().build(), once.convertedRecords().iterator());

        assertThat(twice.convertedRecords()).containsExactlyElementsOf(once.convertedRecords().toList());
    }

    // The tests below cover what the text cannot show: hashes, encodings and conventions that code must interpret.

    @Test
    void findsTheFilesOfEarlierRevisionsAndDeployments() throws IOException {
        ClusterState files = readBackup("format-2");
        assertThat(files.revisionsOf(files.serviceByName("db").orElseThrow().getId())).hasSize(2)
                .allSatisfy(revision -> assertThat(FileReference.firstMissing(files, revision.getTask())).isEmpty());

        ClusterState history = readBackup("stack-history");
        Stack stack = history.objectNamed(KindCase.STACK, "shop").orElseThrow().getStack();
        assertThat(new StackHistory(history, stack).unavailable(stack.getHistory(1))).isEmpty();
    }

    @Test
    void findsAPushedImageAndItsCopy() throws IOException {
        ClusterState saved = readBackup("level-11");
        String digest = PushedImages.digest(PushedImages.newest(saved, "app:1").orElseThrow());

        assertThat(saved.nodes()).singleElement().matches(node -> ImageCopies.hasCopy(node, digest));
        assertThat(saved.serviceByName("pushed").flatMap(saved::currentRevision).orElseThrow().getTask().getContainer()
                .getPushedImage()).isEqualTo(digest);
    }

    @Test
    void findsTheCertificateOfADomainAndTheAcmeAccount() throws Exception {
        ClusterState saved = readBackup("level-12");
        byte[] root = CertificateObjects.authority(saved).orElseThrow().getRootCertificate().toByteArray();

        ServerCredentials.parse(CertificateObjects.record(saved, "shop.internal").getCurrent().getPem().toByteArray())
                .chain().getFirst().verify(Certificates.parse(root).getPublicKey());
        assertThat(CertificateObjects.account(saved, CertificateSource.settings(saved).getAcmeDirectory())).isPresent();
    }

    @Test
    void findsTheSuccessorOfADamagedRepository() throws IOException {
        VolumeBackups backups = VolumeBackups.parseFrom(read("damaged.backups"));

        assertThat(BackupLocations.next(backups, BackupDestination.getDefaultInstance(), "n2"))
                .isEqualTo(backups.getLocations(1));
    }

    @Test
    void recognizesAFoundVolume() throws IOException {
        assertThat(VolumeRecords.foundNodeId(NamedObject.parseFrom(read("found.volume")))).contains("n1");
    }

    @Test
    void recognizesAnUpgradeThatARollbackKept() throws IOException {
        Stack stack = Stack.parseFrom(read("kept-upgrade.stack"));

        assertThat(StackStates.keptServices(stack.getRollout())).containsExactly("shop_db");
        assertThat(StackStates.rollbackWarnings(stack.getRollout())).containsExactly("service shop_db stays on db:2");
    }

    @Test
    void recognizesTheContentThatAConfigWasDeployedWith() throws IOException {
        FileVersion version = FileVersion.parseFrom(read("updated-config.version"));

        assertThat(DeployedContent.matches(version, ByteString.copyFromUtf8("one"))).isTrue();
    }

    @Test
    void decodesTheSurveyOfBindMounts() throws IOException {
        BindRecord record = BindRecord.parseFrom(read("departure.binds"));
        PathCopies copies = new PathCopies(PathSurveys.decode(record.getSurvey(), "/srv/db"));

        assertThat(copies.is("id1", "/srv/db", PathCopy.Kind.CONTENT)).isTrue();
    }

    /** A single member needs no TLS handshake, so its certificate may have expired. */
    private ClusterState openDataDirectory(long index) throws Exception {
        DataDirectory node = DataDirectory.open(directory);
        String clusterId = RaftIdentity.load(settings()).orElseThrow().clusterId();
        DataKeys keys = new StoredKeys(node, new Random(1)).open(clusterId, Optional.empty());
        NodeTls tls = new NodeTls(new CredentialFile(node).read().orElseThrow());
        PeerTls peers = new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER)), _ -> false);
        try (RaftMember member = RaftBootstrap.restart(settings(), peers, keys)) {
            return member.feed().awaitIndex(index, Duration.ofSeconds(20));
        }
    }

    /** Replay records when a task's desired state was set, which the early releases did not. */
    private static SnapshotRecord withoutUnsavedTime(SnapshotRecord record, ClusterState saved) {
        SnapshotRecord.Builder builder = record.toBuilder();
        if (saved.task(record.getTask().getId()).filter(task -> task.getDesired().getClockMillis() == 0).isPresent()) {
            builder.getTaskBuilder().getDesiredBuilder().clearClockMillis();
        }
        return builder.build();
    }

    private RaftSettings settings() {
        return RaftSettings.of(directory, ADDRESS, RAFT_PORT, ADDRESS + ":" + RAFT_PORT);
    }

    private static ClusterState readBackup(String name) throws IOException {
        BackupReader reader = BackupReader.open(StoredSamples.path(name + ".mure"));
        try (InputStream content = reader.openContent(Optional.empty())) {
            return BackupContent.read(reader.header(), content);
        }
    }

    private static byte[] read(String name) throws IOException {
        return Files.readAllBytes(StoredSamples.path(name));
    }

    private static List<String> format(ClusterState state) {
        List<String> lines = new ArrayList<>(format("header", state.snapshotHeader().build()));
        state.convertedRecords().forEach(record -> record.getAllFields().forEach((field, value) -> lines.addAll(
                field.isRepeated() ? formatField(field, value) : format(field.getName(), (Message) value))));
        return lines;
    }

    /** Returns the title, and an indented line for each value. */
    private static List<String> format(String title, Message message) {
        List<String> lines = new ArrayList<>(List.of(title));
        abbreviate(message).getAllFields()
                .forEach((field, value) -> formatField(field, value).forEach(line -> lines.add("  " + line)));
        return lines;
    }

    private static List<String> formatField(FieldDescriptor field, Object value) {
        List<?> values = value instanceof List<?> list ? list : List.of(value);
        return values.stream().map(one -> TextFormat.printer().emittingSingleLine(true)
                .printFieldToString(field, field.isRepeated() ? List.of(one) : one).strip()).toList();
    }

    /** Replaces keys, certificates and other long bytes with their length and checksum. */
    private static Message abbreviate(Message message) {
        Message.Builder builder = message.toBuilder();
        message.getAllFields().forEach((field, value) -> builder.setField(field, abbreviateValue(value)));
        return builder.build();
    }

    private static Object abbreviateValue(Object value) {
        return switch (value) {
            case Message message -> abbreviate(message);
            case List<?> list -> list.stream().map(ManagerStoredFormatsTest::abbreviateValue).toList();
            case ByteString bytes when bytes.size() > MAX_PRINTED_BYTES -> ByteString.copyFromUtf8(
                    "%d bytes, CRC %s".formatted(bytes.size(), Hashing.crc32().hashBytes(bytes.toByteArray())));
            default -> value;
        };
    }
}
