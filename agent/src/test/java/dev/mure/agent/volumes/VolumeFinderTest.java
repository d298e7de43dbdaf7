package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.DirectoryVolumeHost;
import dev.mure.agent.runtime.HungFileSystem;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.features.ProtoTime;
import dev.mure.v1.FindVolumes;
import dev.mure.v1.ForeignWriter;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeMeasured;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class VolumeFinderTest {

    private static final Instant WRITTEN = Instant.parse("2020-02-03T04:05:06Z");

    private final DirectoryVolumeHost host;

    VolumeFinderTest(@TempDir Path directory) throws IOException {
        host = new DirectoryVolumeHost(directory);
    }

    private Path write(String file, Instant modified) throws IOException {
        Path data = host.create("data", Map.of()).data().orElseThrow();
        Files.setLastModifiedTime(Files.writeString(data.resolve(file), "x"), FileTime.from(modified));
        return data;
    }

    private VolumeCopy find(Duration timeout) throws Exception {
        List<VolumeCopy> copies = new VolumeFinder(host, "n1")
                .find(FindVolumes.newBuilder().addVolumes("data").addVolumes("missing").build(), timeout)
                .getCopiesList();
        assertThat(copies).extracting(VolumeCopy::getVolume).containsExactly("data");
        return copies.getFirst();
    }

    private VolumeCopy find() throws Exception {
        return find(Duration.ofMinutes(2));
    }

    @Test
    void aFreshCopyOfOldFilesIsOld() throws Exception {
        write("old", WRITTEN.minusSeconds(60));
        write("new", WRITTEN);
        write("future", Instant.now().plus(Duration.ofDays(1)));

        VolumeMeasured measured = find().getMeasured();

        assertThat(ProtoTime.toInstant(measured.getChangedAt())).isEqualTo(WRITTEN);
        assertThat(measured.getFiles()).isEqualTo(3);
    }

    @Test
    void aVolumeIsEmptyOnlyIfThatCanBeSeen() throws Exception {
        host.create("data", Map.of());
        assertThat(find().getEmpty()).isTrue();

        host.withDriverOptions.add("data");
        assertThat(find().getEmpty()).isFalse();
    }

    @Test
    void contentIsFoundWithoutTimeToMeasureIt() throws Exception {
        write("file", WRITTEN);

        assertThat(find(Duration.ZERO)).isEqualTo(VolumeCopy.newBuilder().setVolume("data").build());
    }

    @Test
    void theMarkerRulesOutContent() throws Exception {
        Path data = write("file", WRITTEN);

        VolumeMarker.of(VolumeMarker.State.OUTDATED, 1).write(data);
        assertThat(find().getOutdated()).isTrue();

        VolumeMarker.of(VolumeMarker.State.PLACEHOLDER, 0).write(data);
        assertThat(find().getEmpty()).isTrue();
    }

    @Test
    void aWriterMayMountALinkAParentOrAPartOfThePath(@TempDir Path root) throws Exception {
        Path db = Files.createDirectory(root.resolve("db"));
        Map.of("same", db, "link", Files.createSymbolicLink(root.resolve("link"), db), "parent", root, "part",
                db.resolve("wal"), "sibling", root.resolve("db2"), "host", Path.of("/"))
                .forEach((name, source) -> host.users.put(source.toString(),
                        List.of(new VolumeHost.VolumeUser(new ContainerRef("", name), name, "", false))));

        assertThat(new VolumeFinder(host, "n1")
                .find(FindVolumes.newBuilder().addVolumes(db.toString()).build(), Duration.ofMinutes(2)).getCopies(0)
                .getWritersList()).extracting(ForeignWriter::getName)
                .containsExactlyInAnyOrder("same", "link", "parent", "part");
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aVolumeOnAHungShareBlocksOneThreadAndNoOtherVolume(@TempDir Path mountPoint) throws Exception {
        Path data = host.create("data", Map.of()).data().orElseThrow();
        Files.delete(data);
        try (HungFileSystem hung = new HungFileSystem(mountPoint)) {
            Files.createSymbolicLink(data, hung.path());

            assertThat(List.of(find(Duration.ofMillis(100)), find(Duration.ofHours(1))))
                    .containsOnly(VolumeCopy.newBuilder().setVolume("data").build());
            assertThatThrownBy(() -> ToolProcess.run(data, "true")).hasMessageContaining("does not respond");
            ToolProcess.run(host.directory(), "true");
            assertThat(HungFileSystem.blockedThreads(data)).isOne();
        }
    }
}
