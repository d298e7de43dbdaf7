package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.BackupGroup;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeSnapshot;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the backups of a group wait for each other. {@link VolumePauseTest} has a task that writes meanwhile. */
@Tag("long")
@Tag("volumes")
class GroupPauseTest extends ResticTestBase {

    /** One more than a node backs up at a time. */
    private static final BackupGroup GROUP =
            BackupGroup.newBuilder().setId("g").addAllVolumes(List.of("db", "files", "wal")).addJoinedVolumes("wal")
                    .build();

    private AgentNode source;
    private AgentNode keeper;

    @BeforeEach
    void createNodes() throws Exception {
        source = node("source");
        keeper = node("keeper");
        for (String volume : GROUP.getVolumesList()) {
            sh(source.host().create(volume, Map.of()).data().orElseThrow(), "echo one > file");
        }
    }

    private VolumeOrder serve(String volume) {
        VolumeOrder.Builder order = serve(keeper, TIMEOUT).toBuilder().setId("serve-" + volume).setVolume(volume);
        order.getServeBuilder().setGroupId(GROUP.getId());
        return order.build();
    }

    private VolumeOrder backup(String volume) {
        VolumeOrder.Builder order = backup(source, LOCAL).toBuilder().setId(volume).setVolume(volume);
        order.getBackupBuilder().setGroup(GROUP);
        return order.build();
    }

    private void awaitFirstCopy() {
        await().atMost(TIMEOUT)
                .until(() -> Files.exists(directory.resolve("keeper/volumes/cluster/db/mirror/data/file")));
    }

    @Test
    void allShowOneMomentAlthoughTheirReaderHasRestarted() throws Exception {
        source.apply(serve("db"), serve("files"), serve("wal"));
        keeper.apply(backup("db"));
        awaitFirstCopy();
        keeper.restart();
        sh(source.host().data("db"), "echo two > file");

        keeper.apply(backup("db"), backup("files"), backup("wal"));

        List<VolumeSnapshot> saved = new ArrayList<>();
        GROUP.getVolumesList().forEach(volume -> saved.add(snapshot(keeper.result(backup(volume)))));
        assertThat(saved.getFirst().getMoment()).startsWith("g-");
        assertThat(saved).allSatisfy(snapshot -> {
            assertThat(snapshot.getMoment()).isEqualTo(saved.getFirst().getMoment());
            assertThat(snapshot.getTime()).isEqualTo(saved.getFirst().getTime());
            assertThat(snapshot.getGroupVolumesList()).containsExactlyInAnyOrder("db", "files", "wal");
            assertThat(snapshot.getJoinedVolumesList()).containsExactly("wal");
        });
        assertThat(directory.resolve("keeper/volumes/cluster/db/mirror/data/file")).hasContent("two");
    }

    @Test
    void oneGoesOnOnceTheOthersOrderIsWithdrawn() {
        source.apply(serve("db"), serve("wal"));
        keeper.apply(backup("db"));
        awaitFirstCopy();

        source.apply(serve("db"));

        assertThat(snapshot(keeper.result(backup("db"))).getGroupVolumesList()).contains("wal");
    }
}
