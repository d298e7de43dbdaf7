package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JoinTokenOptionTest {

    private final TestAuthority cluster = new TestAuthority();
    private final String token =
            JoinToken.of(cluster.authority.root(), JoinToken.newSecret(cluster.random)).text();

    @TempDir
    Path directory;

    @Test
    void readsFilesAsEditorsAndShellsSaveThem() throws IOException {
        for (byte[] saved : new byte[][]{(token + "\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + token + "\r\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + token + "\r\n").getBytes(StandardCharsets.UTF_16LE)}) {
            assertThat(in(saved)).hasValueSatisfying(read -> assertThat(read.text()).isEqualTo(token));
        }
    }

    @Test
    void saysWhyAFileIsNoTextWithoutRepeatingIt() {
        assertThatThrownBy(() -> in(token.getBytes(StandardCharsets.UTF_16LE)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--token-file " + directory.resolve("token") + ": line 1 has a NUL byte")
                .hasMessageNotContaining(token);
    }

    private Optional<JoinToken> in(byte[] saved) throws IOException {
        Path file = Files.write(directory.resolve("token"), saved);
        return JoinTokenOption.find(Optional.empty(), Optional.of(file), Map.of());
    }
}
