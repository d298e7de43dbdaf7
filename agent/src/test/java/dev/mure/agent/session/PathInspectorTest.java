package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.HungFileSystem;
import dev.mure.v1.PathCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PathInspectorTest {

    private static PathCopy inspect(Path path) {
        return PathInspector.inspect(path.toString(), System.nanoTime() + Duration.ofMinutes(1).toNanos());
    }

    @Test
    void tellsDataFromWhatOnlyLooksLikeIt(@TempDir Path data) throws IOException {
        Path nested = Files.createDirectories(data.resolve("a/b"));
        Path placeholder = Files.createFile(data.resolve(".gitkeep"));
        assertThat(inspect(data).getKind()).isEqualTo(PathCopy.Kind.EMPTY);
        assertThat(inspect(placeholder).getKind()).isEqualTo(PathCopy.Kind.EMPTY);
        assertThat(inspect(data.resolve("none")).getKind()).isEqualTo(PathCopy.Kind.MISSING);
        assertThat(inspect(Path.of("/dev/null")).getKind()).isEqualTo(PathCopy.Kind.SPECIAL);

        Files.setLastModifiedTime(Files.writeString(data.resolve("old"), "1"), FileTime.fromMillis(1_000));
        Path file =
                Files.setLastModifiedTime(Files.writeString(nested.resolve("new"), "2"), FileTime.fromMillis(9_000));
        assertThat(List.of(inspect(data), inspect(file))).allSatisfy(copy -> {
            assertThat(copy.getKind()).isEqualTo(PathCopy.Kind.CONTENT);
            assertThat(copy.getChangedAt().getSeconds()).isEqualTo(9);
        });
    }

    @Test
    void anUnfinishedScanDoesNotReportAnEmptyDirectory(@TempDir Path data) throws IOException {
        Files.writeString(Files.createDirectory(data.resolve("a")).resolve("file"), "1");

        assertThat(PathInspector.inspect(data.toString(), System.nanoTime() - 1).getKind())
                .isEqualTo(PathCopy.Kind.KIND_UNSPECIFIED);
    }

    @Test
    void tellsAFileFromADirectory(@TempDir Path data) throws IOException {
        Path file = Files.createFile(data.resolve("file"));

        assertThat(List.of(file, Files.createSymbolicLink(data.resolve("link"), file), data, Path.of("/dev/null")))
                .map(path -> inspect(path).getFile()).containsExactly(true, true, false, false);
    }

    @ParameterizedTest
    @CsvSource({"/mnt/nas, true", "/mnt/nas/db/file, true", "/mnt/nas/cache/a, false", "/mnt/nas2, false",
        "/my share/a, true"})
    void findsAShareBehindAnAutomount(Path path, boolean shared) {
        assertThat(PathInspector.isShared(path, """
                systemd-1 /mnt/nas autofs rw,direct 0 0
                nas:/export /mnt/nas nfs4 rw 0 0
                tmpfs /mnt/nas/cache tmpfs rw 0 0
                //nas/share /my\\040share cifs rw 0 0
                /dev/sda1 / ext4 rw 0 0
                """)).isEqualTo(shared);
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aHungPathBlocksOneThreadAndDelaysOneQuery(@TempDir Path mountPoint, @TempDir Path healthy) throws Exception {
        List<String> paths;
        try (HungFileSystem hung = new HungFileSystem(mountPoint)) {
            paths = List.of(hung.path().toString(), healthy.toString());
            assertThat(PathInspector.inspect(paths.subList(0, 1), Duration.ofMillis(100))).isEmpty();
            for (int i = 0; i < 100; i++) {
                assertThat(PathInspector.inspect(paths, Duration.ofHours(1))).containsOnlyKeys(healthy.toString());
            }
            assertThat(HungFileSystem.blockedThreads(hung.path())).isOne();
        }
        Awaitility.await().until(() -> PathInspector.inspect(paths, Duration.ofHours(1)).size() == 2);
    }
}
