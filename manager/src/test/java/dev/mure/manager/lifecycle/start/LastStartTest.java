package dev.mure.manager.lifecycle.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.DataDirectory;
import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the name, addresses and ports that a manager stores from its last start. */
class LastStartTest {

    private static final LastStart CONFIGURED = new LastStart(Optional.of("my=node \\u0041"), Optional.of("fd00::1"),
            Optional.of("fd00::1"), Optional.of(1234), Optional.empty());

    @TempDir
    private Path dir;

    @Test
    void roundTripsUntilTheNodeLeaves() throws IOException {
        DataDirectory directory = DataDirectory.open(dir);
        assertThat(LastStart.read(dir)).isEqualTo(LastStart.read(dir.resolve("missing")));

        CONFIGURED.write(directory);
        assertThat(LastStart.read(dir)).isEqualTo(CONFIGURED);

        LastStart.delete(directory);
        assertThat(LastStart.read(dir).advertise()).isEmpty();
    }

    @Test
    void theRaftAddressOverridesTheStoredAddress() {
        assertThat(CONFIGURED.withRaftAddress(Optional.empty())).isEqualTo(CONFIGURED);
        assertThat(CONFIGURED.withRaftAddress(NodeAddress.parse("[fd00::1]:7371")).listen()).contains("fd00::1");

        LastStart moved = CONFIGURED.withRaftAddress(NodeAddress.parse("10.0.0.9:7000"));
        assertThat(moved.advertise()).contains("10.0.0.9");
        assertThat(moved.raftPort()).contains(7000);
        assertThat(moved.listen()).as("the old listen address is dropped").isEmpty();
    }
}
