package dev.mure.manager.lifecycle.unlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.encryption.UnlockKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnlockKeyOptionTest {

    private final UnlockKey key = UnlockKey.generate(new Random(1));

    @TempDir
    Path directory;

    @Test
    void readsUtf8AndUtf16WithByteOrderMarksAndLineEndings() throws IOException {
        for (byte[] content : new byte[][]{(key.format() + "\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + key.format() + "\r\n").getBytes(StandardCharsets.UTF_8),
            ("\uFEFF" + key.format() + "\r\n").getBytes(StandardCharsets.UTF_16LE)}) {
            assertThat(readKeyFrom(content)).contains(key);
        }
    }

    @Test
    void rejectsANonTextFileWithoutEchoingTheKey() {
        assertThatThrownBy(() -> readKeyFrom(key.format().getBytes(StandardCharsets.UTF_16LE)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--unlock-key-file " + directory.resolve("key") + ": line 1 has a NUL byte")
                .hasMessageNotContaining(key.format());
    }

    private Optional<UnlockKey> readKeyFrom(byte[] content) throws IOException {
        return UnlockKeyOption.find(Optional.of(Files.write(directory.resolve("key"), content)), Map.of());
    }
}
