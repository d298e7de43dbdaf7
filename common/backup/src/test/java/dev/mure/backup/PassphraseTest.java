package dev.mure.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.v1.BackupSeal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PassphraseTest {

    private static final BackupSeal SEAL = BackupSeal.newBuilder()
            .setSalt(ByteString.copyFromUtf8("0123456789abcdef")).setMemoryKib(64).setPasses(1).setLanes(1).build();

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource(delimiter = '|',
            value = {"correct horse", "'correct horse\n'", "'correct horse\r\n'", "'\uFEFFcorrect horse\r\n\r\n'"})
    void readsTheSingleLineOfAFile(String text) throws IOException {
        Path file = Files.writeString(dir.resolve("p"), text);
        assertThat(Passphrase.ofFile(file).deriveKey(SEAL))
                .isEqualTo(Passphrase.of("x", "correct horse").deriveKey(SEAL));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "'short'|a passphrase must have at least 8 characters",
        "''|a passphrase must have at least 8 characters",
        "'two long lines\nof text\n'|has more than one line"
    })
    void rejectsAnInvalidPassphraseWithoutEchoingIt(String text, String message) throws IOException {
        Path file = Files.writeString(dir.resolve("p"), text);
        assertThatThrownBy(() -> Passphrase.ofFile(file)).isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--passphrase-file " + file).hasMessageContaining(message)
                .hasMessageNotContaining("two long");
        assertThatThrownBy(() -> Passphrase.ofFile(dir.resolve("nosuch"))).hasMessageEndingWith(" does not exist");
    }

    @Test
    void promptsTwiceForANewPassphrase() {
        assertThat(Passphrase.promptForNew(promptReturning("correct horse", "correct horse")).orElseThrow()
                .deriveKey(SEAL))
                .isEqualTo(Passphrase.promptForExisting(promptReturning("correct horse")).deriveKey(SEAL));
        assertThatThrownBy(() -> Passphrase.promptForNew(promptReturning("correct horse", "correct house")))
                .hasMessage("the passphrases do not match");
        assertThatThrownBy(() -> Passphrase.promptForNew(promptReturning("short", "short")))
                .hasMessageContaining("at least 8");
        assertThat(Passphrase.promptForNew(promptReturning())).isEmpty();
        assertThatThrownBy(() -> Passphrase.promptForExisting(promptReturning()))
                .hasMessage("--passphrase needs a terminal, and there is none: use --passphrase-file");
    }

    /** The expected key comes from an independent implementation of RFC 9106 (Python's cryptography package). */
    @Test
    void derivesTheKeyWithArgon2id() {
        BackupSeal seal = SEAL.toBuilder().setPasses(3).setLanes(4).build();
        assertThat(HexFormat.of().formatHex(Passphrase.of("x", "correct horse").deriveKey(seal)))
                .isEqualTo("d0266a319d5004c687423de9f9af630e2c0d70ba0b1eee8de6383bdeae80fcce");
    }

    private static PassphrasePrompt promptReturning(String... lines) {
        Queue<String> remaining = new ArrayDeque<>(List.of(lines));
        return _ -> Optional.ofNullable(remaining.poll());
    }
}
