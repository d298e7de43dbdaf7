package dev.mure.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetryingTempDirDeletionTest {

    private static @Nullable FutureTask<Path> lateWrite;

    @Test
    void deletesAFileThatAppearsDuringTheDeletion(@TempDir Path directory) throws IOException {
        for (int i = 0; i < 500; i++) {
            Files.createFile(directory.resolve("file" + i));
        }
        WatchService watcher = directory.getFileSystem().newWatchService();
        directory.register(watcher, StandardWatchEventKinds.ENTRY_DELETE);
        lateWrite = new FutureTask<>(() -> {
            try (watcher) {
                watcher.take();
                return Files.createFile(directory.resolve("late"));
            } catch (NoSuchFileException e) {
                return directory; // The deletion was faster.
            }
        });
        Thread.ofPlatform().daemon().start(lateWrite);
    }

    @AfterAll
    static void nothingRemains() throws Exception {
        assertThat(Objects.requireNonNull(lateWrite).get(1, TimeUnit.MINUTES)).doesNotExist();
    }
}
