package dev.mure.manager.replication.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.v1.BackupHeader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupContentTest {

    private static final ClusterState STATE =
            Scenario.nodes(3).create("v1", 3).settle().update("v2").advance(100).state();
    private static final BackupHeader HEADER = BackupContent.header(STATE, Instant.ofEpochSecond(1_700_000_000), "9");

    @Test
    void roundTripsTheState() throws IOException {
        ClusterState restored = read(HEADER, serialize());
        assertThat(contents(restored)).isEqualTo(contents(STATE));
        assertThat(HEADER.getIndex()).isEqualTo(STATE.index());
        assertThat(HEADER.getNodes()).isEqualTo(3);
        assertThat(HEADER.getServices()).isEqualTo(1);
    }

    @Test
    void rejectsIncompleteOrMismatchedContent() throws IOException {
        byte[] intact = serialize();
        assertThatThrownBy(() -> read(HEADER, Arrays.copyOf(intact, intact.length - 1)))
                .isInstanceOf(IOException.class).hasMessageStartingWith("is damaged: ");
        assertThatThrownBy(() -> read(HEADER, Arrays.copyOf(intact, intact.length + 1)))
                .isInstanceOf(IOException.class).hasMessageStartingWith("is damaged: ");
        assertThatThrownBy(() -> read(HEADER, new byte[0])).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> read(HEADER.toBuilder().setClusterId("other").build(), intact))
                .hasMessage("is damaged: its content does not match its header");
    }

    @Test
    void rejectsABackupFromANewerVersion() throws IOException {
        byte[] intact = serialize();
        for (BackupHeader newer : List.of(HEADER.toBuilder().setContentFormat(2).build(),
                HEADER.toBuilder().setFeatureLevel(FeatureLevel.CURRENT + 1).build())) {
            assertThatThrownBy(() -> read(newer, intact)).isInstanceOf(UnsupportedEntryException.class)
                    .hasMessageEndingWith("use the version that wrote it, Mure 9");
        }
    }

    private static ClusterState read(BackupHeader header, byte[] content) throws IOException {
        return BackupContent.read(header, new ByteArrayInputStream(content));
    }

    private static byte[] serialize() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        BackupContent.write(STATE, out);
        return out.toByteArray();
    }

    private static List<Object> contents(ClusterState state) {
        return List.of(state.index(), state.clockMillis(), state.wallTime(), state.requestHorizon(),
                state.records().toList());
    }
}
