package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.DirectoryVolumeHost;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.features.ProtoTime;
import dev.mure.v1.FindVolumes;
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
import org.junit.jupiter.api.Test;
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
}
