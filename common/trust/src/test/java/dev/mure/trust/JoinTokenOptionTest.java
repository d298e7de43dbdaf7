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

    private final TestCa cluster = new TestCa();
    private final String token =
            JoinToken.of(cluster.authority.root(), JoinToken.newSecret(cluster.random)).text();

    @TempDir
    Path directory;

    @Test
    void readsFilesWithAByteOrderMarkOrLineEnding() throws IOException {
        for (byte[] content : new byte[][]{(token + "\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + token + "\r\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + token + "\r\n").getBytes(StandardCharsets.UTF_16LE)}) {
            assertThat(readTokenFile(content)).hasValueSatisfying(parsed -> assertThat(parsed.text()).isEqualTo(token));
        }
    }

    @Test
    void reportsInvalidEncodingWithoutEchoingTheToken() {
        assertThatThrownBy(() -> readTokenFile(token.getBytes(StandardCharsets.UTF_16LE)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--token-file " + directory.resolve("token") + ": line 1 has a NUL byte")
                .hasMessageNotContaining(token);
    }

    private Optional<JoinToken> readTokenFile(byte[] content) throws IOException {
        Path file = Files.write(directory.resolve("token"), content);
        return JoinTokenOption.find(Optional.empty(), Optional.of(file), Map.of());
    }
}
