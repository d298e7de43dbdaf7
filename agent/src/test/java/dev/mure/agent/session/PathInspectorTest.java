package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.PathCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PathInspectorTest {

    private static PathCopy inspect(Path path) {
        return PathInspector.inspect(List.of(path.toString()), Duration.ofMinutes(1)).getFirst();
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

        assertThat(PathInspector.inspect(List.of(data.toString()), Duration.ofSeconds(-1)).getFirst().getKind())
                .isEqualTo(PathCopy.Kind.KIND_UNSPECIFIED);
    }
}
