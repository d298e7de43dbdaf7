package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileLocksTest {

    @TempDir
    Path directory;

    private boolean isLockedInKernel() throws IOException {
        return DataDirectory.isLocked(directory, "manager", Path.of("/proc/locks"));
    }

    @Test
    void anUnreferencedLockSurvivesGarbageCollection() throws IOException {
        WeakReference<FileLock> lock = new WeakReference<>(DataDirectory.open(directory).lock("manager").orElseThrow());

        System.gc();

        try (FileLock survivor = lock.get()) {
            assertThat(survivor).isNotNull();
            assertThat(isLockedInKernel()).isTrue();
        }
    }

    @Test
    void aSecondAttemptInTheSameProcessDoesNotReleaseTheLock() throws IOException {
        try (FileLock _ = DataDirectory.open(directory).lock("manager").orElseThrow()) {
            assertThat(DataDirectory.open(directory).lock("manager")).isEmpty();
            assertThat(isLockedInKernel()).isTrue();
        }
    }

    @Test
    void theChannelOfAReleasedLockIsClosedBeforeTheFileIsLockedAgain() throws IOException {
        FileLock first = DataDirectory.open(directory).lock("manager").orElseThrow();
        first.close();

        try (FileLock _ = DataDirectory.open(directory).lock("manager").orElseThrow()) {
            assertThat(first.channel().isOpen()).isFalse();
            assertThat(isLockedInKernel()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "fe:00:42, 0xfe00, true",
        "fe:01:42, 0xfe00, false",
        "08:00:42, 0xfe00, false",
        "fe:00:421, 0xfe00, false",
        "103:101:42, 0x110301, true",
        "00:1f:42, 0x2a, true",
        "fe:00:42, 0x2a, false"})
    void matchesDeviceAndInode(String listed, long device, boolean expected) {
        assertThat(FileLocks.isListed("1: POSIX  ADVISORY  WRITE 7 " + listed + " 0 EOF\n", device, 42))
                .isEqualTo(expected);
    }
}
