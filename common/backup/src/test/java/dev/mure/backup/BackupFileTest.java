package dev.mure.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.BackupSeal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a backup round-trips unchanged, and that corruption and tampering are detected. */
class BackupFileTest {

    private static final BackupHeader HEADER =
            BackupHeader.newBuilder().setClusterId("c1").setIndex(42).setMureVersion("9").build();
    private static final Passphrase RIGHT = Passphrase.of("test", "correct horse");
    private static final int CHECKSUM = 32;
    /** Memory cost that makes key derivation cheap. */
    private static final int LIGHT_KIB = 64;

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_535, 65_536, 65_537, 300_000})
    void whatWasWrittenIsRead(int size) throws IOException {
        byte[] content = content(size);
        for (Optional<Passphrase> passphrase : List.of(Optional.<Passphrase>empty(), Optional.of(RIGHT))) {
            Path file = write("b" + passphrase.isPresent(), content, passphrase, lightSeal());
            BackupReader reader = BackupReader.open(file);
            assertThat(reader.isEncrypted()).isEqualTo(passphrase.isPresent());
            assertThat(reader.header().toBuilder().clearSeal().build()).isEqualTo(HEADER);
            assertThat(read(reader, passphrase)).isEqualTo(content);
        }
    }

    @Test
    void itIsForItsOwnerOnlyAndNothingLiesBesideIt() throws IOException {
        Path file = write("b", content(10), Optional.empty());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
        assertThat(names()).containsExactly("b");
    }

    @Test
    void whatIsNotPublishedLeavesTheOldFileAlone() throws IOException {
        Path file = write("b", content(10), Optional.empty());
        byte[] before = Files.readAllBytes(file);
        try (BackupWriter writer = BackupWriter.create(file, HEADER, Optional.empty(), new SecureRandom())) {
            writer.write(ByteString.copyFrom(content(200_000)));
        }
        assertThat(Files.readAllBytes(file)).isEqualTo(before);
        assertThat(names()).containsExactly("b");
    }

    @Test
    void withAPassphraseNothingOfTheContentIsInTheFile() throws IOException {
        byte[] secret = "the private key of the cluster".getBytes(StandardCharsets.UTF_8);
        assertThat(contains(write("clear", secret, Optional.empty()), secret)).isTrue();
        Path sealed = write("sealed", secret, Optional.of(RIGHT));
        assertThat(contains(sealed, secret)).isFalse();
        assertThat(Files.readAllBytes(write("again", secret, Optional.of(RIGHT)))).as("a salt of its own")
                .isNotEqualTo(Files.readAllBytes(sealed));
    }

    @Test
    void aWrongPassphraseIsToldFromDamage() throws IOException {
        BackupReader reader = BackupReader.open(write("b", content(10), Optional.of(RIGHT)));
        assertThatThrownBy(() -> read(reader, Optional.of(Passphrase.of("test", "correct house"))))
                .isInstanceOf(UnreadableBackupException.class).hasMessageContaining("the passphrase is wrong");
        assertThatThrownBy(() -> read(reader, Optional.empty()))
                .isInstanceOf(UnreadableBackupException.class).hasMessageContaining("--passphrase-file");
    }

    /** The first releases treated a byte order mark as part of the passphrase. */
    @Test
    void whatWasSealedWithAMarkedFileOpensWithThatFile() throws IOException {
        Path sealed = write("b", content(10), Optional.of(Passphrase.of("test", "\uFEFFcorrect horse")));
        Path marked = Files.writeString(dir.resolve("passphrase"), "\uFEFFcorrect horse\r\n");
        assertThat(read(BackupReader.open(sealed), Optional.of(Passphrase.ofFile(marked)))).isEqualTo(content(10));
    }

    @Test
    void everyLostEndAndEveryChangedByteIsFound() throws IOException {
        Path file = write("b", content(70_000), Optional.empty());
        byte[] whole = Files.readAllBytes(file);
        for (int length = 0; length < whole.length; length += length < 100 ? 1 : 4_999) {
            Files.write(file, Arrays.copyOf(whole, length));
            assertThatThrownBy(() -> BackupReader.open(file)).as("first %s bytes", length)
                    .isInstanceOf(UnreadableBackupException.class);
        }
        for (int at = 0; at < whole.length; at += at < 100 ? 1 : 4_999) {
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            Files.write(file, changed);
            assertThatThrownBy(() -> BackupReader.open(file)).as("byte %s", at)
                    .isInstanceOf(UnreadableBackupException.class);
        }
        Files.write(file, Arrays.copyOf(whole, whole.length + 1));
        assertThatThrownBy(() -> BackupReader.open(file)).isInstanceOf(UnreadableBackupException.class);
    }

    /** Simulates an attacker who can write the file and recompute the checksum, but does not have the passphrase. */
    @Test
    void chunksCantBeChangedMovedOrCutOffBehindTheChecksum() throws IOException {
        int chunk = Integer.BYTES + 65_536 + 16;
        Path file = write("b", content(3 * 65_536), Optional.of(RIGHT), lightSeal());
        byte[] whole = Files.readAllBytes(file);
        int chunks = whole.length - CHECKSUM - 3 * chunk;
        byte[] head = Arrays.copyOf(whole, chunks);
        byte[] first = Arrays.copyOfRange(whole, chunks, chunks + chunk);
        byte[] second = Arrays.copyOfRange(whole, chunks + chunk, chunks + 2 * chunk);
        byte[] third = Arrays.copyOfRange(whole, chunks + 2 * chunk, chunks + 3 * chunk);
        byte[] secondAsLast = second.clone();
        secondAsLast[0] |= (byte) 0x80;
        byte[] otherHead = head.clone();
        otherHead[head.length - 1] ^= 1;

        assertThat(readForged(file, head, first, second, third)).hasSize(3 * 65_536);
        assertForged(file, head, second, first, third);
        assertForged(file, head, first, third);
        assertForged(file, head, first, secondAsLast);
        assertForged(file, head, first, second);
        assertForged(file, head, first, second, third, third);
        assertForged(file, otherHead, first, second, third);
    }

    @Test
    void aNewerVersionAndOtherFilesAreToldApart() throws IOException {
        Path file = write("b", content(10), Optional.empty());
        byte[] newer = Files.readAllBytes(file);
        newer[11] = 2;
        Files.write(file, newer);
        assertThatThrownBy(() -> BackupReader.open(file))
                .hasMessage("is a backup of version 2, this release reads version 1: use the release that wrote it");
        Files.writeString(file, "something else that is long enough to be a backup, as far as its size goes");
        assertThatThrownBy(() -> BackupReader.open(file)).hasMessage("is not a backup of a Mure cluster");
    }

    @Test
    void aFileCantAskForAllMemory() throws IOException {
        BackupHeader greedy = HEADER.toBuilder()
                .setSeal(ChunkCodec.Encrypted.newSeal(new SecureRandom()).toBuilder().setMemoryKib(1 << 24))
                .build();
        byte[] head = BackupFormat.preamble(greedy).bytes().toByteArray();
        Path file = dir.resolve("greedy");
        Files.write(file, concat(head, BackupFormat.sha256().digest(head)));
        assertThatThrownBy(() -> BackupReader.open(file)).hasMessageContaining("does not support");
    }

    private static void assertForged(Path file, byte[]... parts) {
        assertThatThrownBy(() -> readForged(file, parts)).isInstanceOf(UnreadableBackupException.class);
    }

    private static byte[] readForged(Path file, byte[]... parts) throws IOException {
        byte[] before = concat(parts);
        Files.write(file, concat(before, BackupFormat.sha256().digest(before)));
        return read(BackupReader.open(file), Optional.of(RIGHT));
    }

    private static byte[] concat(byte[]... parts) {
        ByteBuffer all = ByteBuffer.allocate(Stream.of(parts).mapToInt(part -> part.length).sum());
        Stream.of(parts).forEach(all::put);
        return all.array();
    }

    private static BackupSeal lightSeal() {
        return ChunkCodec.Encrypted.newSeal(new SecureRandom()).toBuilder().setMemoryKib(LIGHT_KIB).setPasses(1)
                .build();
    }

    private Path write(String name, byte[] content, Optional<Passphrase> passphrase) throws IOException {
        return write(name, content, passphrase, ChunkCodec.Encrypted.newSeal(new SecureRandom()));
    }

    private Path write(String name, byte[] content, Optional<Passphrase> passphrase, BackupSeal seal)
            throws IOException {
        Path file = dir.resolve(name);
        try (BackupWriter writer = BackupWriter.create(file, HEADER, passphrase, seal)) {
            for (int from = 0; from < content.length; from += 50_000) {
                writer.write(ByteString.copyFrom(content, from, Math.min(50_000, content.length - from)));
            }
            writer.commit();
        }
        return file;
    }

    private static byte[] read(BackupReader reader, Optional<Passphrase> passphrase) throws IOException {
        try (InputStream in = reader.openContent(passphrase)) {
            return in.readAllBytes();
        }
    }

    private static byte[] content(int size) {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        return content;
    }

    private static boolean contains(Path file, byte[] wanted) throws IOException {
        byte[] all = Files.readAllBytes(file);
        for (int at = 0; at + wanted.length <= all.length; at++) {
            if (MessageDigest.isEqual(Arrays.copyOfRange(all, at, at + wanted.length), wanted)) {
                return true;
            }
        }
        return false;
    }

    private Stream<String> names() throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return files.map(path -> String.valueOf(path.getFileName())).toList().stream();
        }
    }
}
