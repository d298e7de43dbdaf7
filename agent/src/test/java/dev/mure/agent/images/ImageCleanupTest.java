package dev.mure.agent.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ImageStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageCleanupTest {

    /**
     * An image store on a disk with capacity for ten images. The image {@code used} cannot be removed, and removing
     * {@code broken} throws.
     */
    private static final class FakeImageStore implements ImageStore, ImageCleanup.Disk {

        private final List<String> images = new ArrayList<>();

        FakeImageStore(String... images) {
            this.images.addAll(List.of(images));
        }

        @Override
        public synchronized List<String> pulled() {
            return List.copyOf(images);
        }

        @Override
        public synchronized boolean remove(String image) throws ContainerRuntimeException {
            if (image.equals("broken")) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "input/output error");
            }
            return !image.equals("used") && images.remove(image);
        }

        @Override
        public synchronized int percentFull() {
            return 10 * images.size();
        }
    }

    @Test
    void offersCandidatesOnceWhenTheDiskIsFull() {
        FakeImageStore store = new FakeImageStore("a", "b", "c");
        ImageCleanup cleanup = new ImageCleanup(40, store, store);
        cleanup.selectCandidates();
        assertThat(cleanup.takeCandidates()).isEmpty();
        store.images.add("d");
        cleanup.selectCandidates();
        assertThat(cleanup.takeCandidates()).containsExactly("a", "b", "c", "d");
        assertThat(cleanup.takeCandidates()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"60, 'a,used,broken,b,c'", "50, 'used,broken,b,c'", "40, 'used,broken,c'", "10, 'used,broken'"})
    void stopsRemovingBelowTheThreshold(int thresholdPercent, String remaining) throws Exception {
        FakeImageStore store = new FakeImageStore("a", "used", "broken", "b", "c");
        new ImageCleanup(thresholdPercent, store, store).remove(store.pulled());
        assertThat(store.pulled()).containsExactly(remaining.split(","));
    }

    @Test
    void removesImagesThatTheManagersReportUnused() {
        FakeImageStore store = new FakeImageStore("a", "b", "c");
        try (ImageCleanup cleanup = new ImageCleanup(20, store, store)) {
            cleanup.start();
            await().until(() -> !cleanup.takeCandidates().isEmpty());
            await().until(() -> {
                cleanup.onUnusedImages(List.of("b", "c"));
                return store.pulled().equals(List.of("a"));
            });
        }
    }

    @Test
    void doesNothingWhenDiskUsageIsUnknown() throws Exception {
        FakeImageStore store = new FakeImageStore("a");
        ImageCleanup cleanup = new ImageCleanup(1, store, () -> {
            throw new IOException("no such disk");
        });
        cleanup.selectCandidates();
        assertThat(cleanup.takeCandidates()).isEmpty();
        cleanup.remove(List.of("a"));
        assertThat(store.pulled()).containsExactly("a");
    }

    @Test
    void measuresTheDiskOfADirectory(@TempDir Path directory) throws Exception {
        assertThat(new DataDisks(() -> List.of(directory)).percentFull()).isBetween(1, 100);
        assertThat(new DataDisks(List::of).percentFull()).isZero();
    }
}
