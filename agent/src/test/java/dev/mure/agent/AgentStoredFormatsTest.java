package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.agent.images.pushed.FakeImageLoader;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.process.ProcessRuntime;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.agent.storage.FormerNodesFile;
import dev.mure.node.DataDirectory;
import dev.mure.testing.StoredSamples;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.NodeIdentity;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPart;
import dev.mure.v1.SavedLog;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the on-disk data of released agent versions can be read in full. The samples come from
 * {@code integration-tests/store-samples}, and from the {@code store} scripts in the manager's tests.
 */
class AgentStoredFormatsTest {

    private static final String CLUSTER = "3165lt8dfk0kzo4o070kikeka";
    private static final String NODE = "z5tev639d1zdwn2fgqm57p850";

    @TempDir
    Path directory;

    @ParameterizedTest
    @MethodSource("dev.mure.testing.StoredSamples#baselines")
    void theDirectoryOfABaselineHasTheExpectedContent(String name) throws Exception {
        StoredSamples.unpack(name + ".zip", directory);
        Path state = directory.resolve("agent");
        NodeIdentity node = new CredentialFile(DataDirectory.open(directory)).read().orElseThrow().identity();
        List<String> lines = new ArrayList<>(List.of("node " + node.nodeId()));
        try (ClusterFile file = ClusterFile.open(state, node.nodeId());
                ProcessRuntime runtime = new ProcessRuntime(directory, state.resolve("process"), "test");
                SavedLogs logs = SavedLogs.open(state, runtime.access(), InstantSource.system())) {
            ClusterRecord record = file.record();
            lines.add("cluster " + record.clusterId() + ", epoch " + record.epoch() + ", index " + record.index()
                    + ", leadership " + record.leadershipId() + ", managers " + record.managers());
            for (ExistingContainer task : runtime.listContainers(new NodeScope(node.clusterId(), node.nodeId()))
                    .stream().sorted(Comparator.comparing(found -> found.container().taskId())).toList()) {
                lines.add("task " + task.container().taskId() + ": " + describe(task.state()));
                runtime.access().readLog(task.container(), LogPart.getDefaultInstance(), printTo(lines));
            }
            for (SavedLog saved : logs.list(ListSavedLogs.newBuilder().addAllServiceIds(logs.serviceIds()).build())
                    .getLogsList().stream().sorted(Comparator.comparing(SavedLog::getTaskId)).toList()) {
                lines.add("saved log " + TextFormat.printer().emittingSingleLine(true).printToString(saved).strip());
                logs.read(saved.getTaskId(), LogPart.getDefaultInstance(), printTo(lines));
            }
        }
        StoredSamples.assertText(name, lines);
    }

    @Test
    void opensAnAgentDirectoryOfFormat1() throws Exception {
        StoredSamples.unpack("format-1.zip", directory);
        try (ClusterFile file = ClusterFile.open(directory.resolve("agent"), NODE)) {
            assertThat(file.record()).returns(CLUSTER, ClusterRecord::clusterId)
                    .returns(List.of("127.73.7.1:17370"), ClusterRecord::managers);
        }
        try (ProcessRuntime runtime = new ProcessRuntime(directory, directory.resolve("agent/process"), "test")) {
            List<ExistingContainer> containers = runtime.listContainers(new NodeScope(CLUSTER, NODE));
            assertThat(containers).hasSize(7);
            assertThat(containers).extracting(ExistingContainer::state)
                    .anyMatch(state -> state instanceof ContainerState.Exited exited && exited.code() == 0)
                    .noneMatch(ContainerState.Absent.class::isInstance);
        }
    }

    @Test
    void readsTheServiceIdOfAPlainProcess() throws Exception {
        String task = "3xrwed453uqnekwjebbusfn3s";
        Files.copy(StoredSamples.path("service-id.plan.json"),
                Files.createDirectory(directory.resolve(task)).resolve("plan.json"));
        try (ProcessRuntime runtime = new ProcessRuntime(directory, directory, "test")) {
            assertThat(runtime.access().identifyLog(new ContainerRef(task, task))).map(SavedLog::getServiceId)
                    .contains("ssqbbq0ftm1e9zc1lrke3ifqb");
        }
    }

    @Test
    void readsTheFormerNodes() throws Exception {
        Files.copy(StoredSamples.path("former-nodes"), directory.resolve("former-nodes"));
        assertThat(new FormerNodesFile(directory).read()).containsExactly("jm8m4uvbmdkbjma10pr1m9is0", NODE);
    }

    @Test
    void opensAnImageStoreOfFormat1() throws Exception {
        StoredSamples.unpack("pushed-images-1.zip", directory);
        try (PushedImageStore images = new PushedImageStore(directory, Optional.of(new FakeImageLoader()))) {
            images.start(address -> InProcessChannelBuilder.forName(address).build(), Set::of);

            assertThat(images.takeInventoryChange().orElseThrow().getDigestsList())
                    .containsExactly("sha256:84cab3e75fdcbc851320b79fa6e9cf86aa3c61d4f8567969be29942b3d1c7c8b");
        }
    }

    @Test
    void opensTheHistoryPositionAndTheMeshKeyOfLevel14() throws Exception {
        StoredSamples.unpack("level-14.zip", directory);
        Path state = directory.resolve("agent");

        try (ClusterFile file = ClusterFile.open(state, NODE)) {
            assertThat(file.record().leadershipId()).isEqualTo(-8395428069201610111L);
        }
        assertThat(StateDirectory.meshKeyFile(state, "jm8m4uvbmdkbjma10pr1m9is0")).exists();
        assertThat(StateDirectory.meshKeyFile(state, NODE)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"failed-task-logs-1.zip", "task-logs-2.zip"})
    void readsSavedLogs(String sample) throws Exception {
        StoredSamples.unpack(sample, directory);
        List<LogLine> lines = new ArrayList<>();
        try (ProcessRuntime runtime = new ProcessRuntime(directory, directory.resolve("process"), "test");
                SavedLogs logs = SavedLogs.open(directory, runtime.access(),
                        InstantSource.system())) {
            logs.read("p7r1f4j8s2u6e0g3l9o5i1dxc", LogPart.getDefaultInstance(),
                    batch -> lines.addAll(batch.getLinesList()));
        }
        assertThat(lines).extracting(line -> line.getAt().getSeconds() + "." + line.getNumber() + " "
                + line.getErrorOutput() + " " + line.getText().toStringUtf8())
                .containsExactly("1798572000.1 false started\n", "1798572000.2 true out of cheese\n");
    }

    private static String describe(ContainerState state) {
        return state instanceof ContainerState.Exited exited
                ? "exited with " + exited.code()
                : state.getClass().getSimpleName().toLowerCase(Locale.ROOT);
    }

    private static LogSink printTo(List<String> lines) {
        return batch -> batch.getLinesList().forEach(line -> lines.add(
                (line.getErrorOutput() ? "  stderr: " : "  stdout: ") + line.getText().toStringUtf8().strip()));
    }
}
