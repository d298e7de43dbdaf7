package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.images.pushed.FakeImageLoader;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.process.ProcessRuntime;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.agent.storage.FormerNodesFile;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPart;
import dev.mure.v1.SavedLog;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the on-disk data of released agent versions can be read in full. The samples were created by the
 * {@code store} scripts in the manager's tests.
 */
public class AgentStoredFormatsTest {

    private static final String CLUSTER = "3165lt8dfk0kzo4o070kikeka";
    private static final String NODE = "z5tev639d1zdwn2fgqm57p850";

    @TempDir
    Path directory;

    @Test
    void opensAnAgentDirectoryOfFormat1() throws Exception {
        unpack("format-1.zip", directory);
        try (ClusterFile file = ClusterFile.open(directory.resolve("agent"))) {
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
        try (InputStream in = AgentStoredFormatsTest.class.getResourceAsStream("/stored/service-id.plan.json")) {
            Files.copy(Objects.requireNonNull(in), Files.createDirectory(directory.resolve(task)).resolve("plan.json"));
        }
        try (ProcessRuntime runtime = new ProcessRuntime(directory, directory, "test")) {
            assertThat(runtime.access().identifyLog(new ContainerRef(task, task))).map(SavedLog::getServiceId)
                    .contains("ssqbbq0ftm1e9zc1lrke3ifqb");
        }
    }

    @Test
    void readsTheFormerNodes() throws Exception {
        try (InputStream in = AgentStoredFormatsTest.class.getResourceAsStream("/stored/former-nodes")) {
            Files.copy(Objects.requireNonNull(in), directory.resolve("former-nodes"));
        }
        assertThat(new FormerNodesFile(directory).read()).containsExactly("jm8m4uvbmdkbjma10pr1m9is0", NODE);
    }

    @Test
    void opensAnImageStoreOfFormat1() throws Exception {
        unpack("pushed-images-1.zip", directory);
        try (PushedImageStore images = new PushedImageStore(directory, Optional.of(new FakeImageLoader()))) {
            images.start(address -> InProcessChannelBuilder.forName(address).build(), Set::of);

            assertThat(images.takeInventoryChange().orElseThrow().getDigestsList())
                    .containsExactly("sha256:84cab3e75fdcbc851320b79fa6e9cf86aa3c61d4f8567969be29942b3d1c7c8b");
        }
    }

    @Test
    void opensTheHistoryPositionAndTheMeshKeyOfLevel14() throws Exception {
        unpack("level-14.zip", directory);
        Path state = directory.resolve("agent");

        try (ClusterFile file = ClusterFile.open(state)) {
            assertThat(file.record().leadershipId()).isEqualTo(-8395428069201610111L);
        }
        assertThat(StateDirectory.meshKeyFile(state, "jm8m4uvbmdkbjma10pr1m9is0")).exists();
        assertThat(StateDirectory.meshKeyFile(state, NODE)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"failed-task-logs-1.zip", "task-logs-2.zip"})
    void readsSavedLogs(String sample) throws Exception {
        unpack(sample, directory);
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

    public static void unpack(String name, Path directory) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(AgentStoredFormatsTest.class.getResourceAsStream("/stored/" + name));
                ZipInputStream zip = new ZipInputStream(in)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.write(target, zip.readAllBytes());
                }
            }
        }
    }
}
