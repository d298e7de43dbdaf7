package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.agent.runtime.VolumeMarker.State;
import dev.mure.testing.StoredSamples;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.ExtractOrder;
import dev.mure.v1.VolumeSnapshot;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the files of moves and backups outlive an agent's version. The sample is a move before its adoption. */
@Tag("long")
@Tag("volumes")
class VolumeStoredFormatsTest extends VolumeTestBase {

    @BeforeEach
    void unpack() throws Exception {
        StoredSamples.unpack("volumes-1.zip", directory);
    }

    @Test
    void readsMarkers() throws Exception {
        assertThat(VolumeMarker.read(directory.resolve("source/engine/db/_data")))
                .isEqualTo(VolumeMarker.of(State.OUTDATED, 1));
        assertThat(VolumeMarker.read(directory.resolve("adopting/_data")))
                .isEqualTo(new VolumeMarker(State.ADOPTING, 1, OPERATION, true, 1234));
    }

    @Test
    void adoptsAMirrorInPlaceOfAPlaceholder() throws Exception {
        AgentNode target = node("target");
        target.host().create("mure-mirror-2f31c5650ae735e28a87", Map.of("dev.mure.mirror.node", "target"));
        target.fill("echo image > from-image");

        assertThat(target.succeed(adopt()).getSetAside()).isFalse();

        assertThat(target.host().data(VOLUME).resolve("file")).hasContent("stored");
        target.apply();
        await().atMost(TIMEOUT).until(() -> target.host().names().equals(List.of(VOLUME)));
    }

    @Test
    void listsTheSuccessorOfARepositoryWithItsTags() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        StoredSamples.unpack("successor.zip", directory);

        assertThat(ResticTestBase.list(node("target"), ResticTestBase.LOCAL.toBuilder().setNumber(1).build())
                .getSnapshotsListed().getSnapshotsList()).singleElement()
                .matches(snapshot -> snapshot.getManual() && snapshot.getUnpaused() && snapshot.getBeforeFailed()
                        && snapshot.getStartedEmpty());
    }

    @Test
    void readsTheTagsOfAGroup() throws Exception {
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("/stored/group-snapshot.json"))) {
            VolumeSnapshot.Builder snapshot = SnapshotTags
                    .parse(JsonParser.parseString(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                            .getAsJsonObject());

            assertThat(snapshot.getMoment()).isEqualTo("g-1");
            assertThat(snapshot.getGroupVolumesList()).containsExactly("data", "wal");
            assertThat(snapshot.getJoinedVolumesList()).containsExactly("wal");
        }
    }

    @Test
    void restoresFromARepository() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        AgentNode target = node("target");

        target.succeed(order().setOperationId("restore").setExtract(ExtractOrder.newBuilder().setVolume(VOLUME)
                .setSnapshotId("4f746265").setRepository(BackupRepository.newBuilder().setPassword("local-password")))
                .build());
        target.succeed(adopt().toBuilder().setOperationId("restore").build());

        assertThat(target.host().data(VOLUME).resolve("file")).hasContent("stored");
    }
}
