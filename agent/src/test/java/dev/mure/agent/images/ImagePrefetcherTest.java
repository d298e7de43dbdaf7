package dev.mure.agent.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.v1.Assignments;
import dev.mure.v1.ImagePull;
import dev.mure.v1.ImagePulls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ImagePrefetcherTest {

    private final FakeRuntime runtime = new FakeRuntime();
    private final List<Thread> threads = new ArrayList<>();
    private boolean usedByTask;
    private int percentFull;
    private final ImagePrefetcher prefetcher =
            new ImagePrefetcher(runtime, PushedImageProvider.NONE, _ -> usedByTask, () -> percentFull, work -> {
                threads.add(Thread.ofVirtual().unstarted(work));
                return threads.getLast();
            });

    @AfterEach
    void close() {
        prefetcher.close();
    }

    private void request(String... names) {
        ImagePulls.Builder pulls = ImagePulls.newBuilder();
        for (String name : names) {
            pulls.addImages(ImagePull.newBuilder().setImage(name).setImageDigest("sha256:1"));
        }
        prefetcher.apply(Assignments.newBuilder().setPullAhead(pulls).build());
    }

    private void awaitPulls() throws InterruptedException {
        for (Thread thread : threads) {
            assertThat(thread.join(Duration.ofMinutes(1))).isTrue();
        }
    }

    @Test
    void triesEachImageOnce() throws Exception {
        runtime.fail("pull a", new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "denied"));
        request("a");
        awaitPulls();
        request("a", "b");
        awaitPulls();

        assertThat(runtime.calls()).containsExactly("pull a", "pull b");
    }

    @Test
    void sparesANearlyFullDisk() throws Exception {
        percentFull = 90;
        request("a");
        awaitPulls();

        assertThat(runtime.calls()).isEmpty();
    }

    @Test
    void pullsTwoImagesAtATime() {
        List.of("pull a", "pull b", "pull c").forEach(runtime::block);
        request("a", "b");
        await().until(() -> runtime.calls().size() == 2);
        request("a", "b", "c");
        await().until(() -> threads.getLast().getState() == Thread.State.WAITING);
        assertThat(runtime.calls()).hasSize(2);

        request("b", "c");

        await().until(() -> runtime.calls().contains("pull c"));
    }

    @Test
    void aWithdrawnPullContinuesOnlyWhileATaskUsesItsImage() throws Exception {
        runtime.block("pull a");
        request("a");
        usedByTask = true;
        request();
        request("a");
        assertThat(threads).as("the same pull").hasSize(1);

        request();
        usedByTask = false;
        prefetcher.apply(Assignments.getDefaultInstance());

        awaitPulls();
    }

    @Test
    void keepsAPushedImageUntilANewSessionOmitsIt() {
        prefetcher.apply(Assignments.newBuilder()
                .setPullAhead(ImagePulls.newBuilder().addImages(ImagePull.newBuilder().setPushedImage("sha256:1")))
                .build());
        prefetcher.apply(Assignments.getDefaultInstance());
        prefetcher.apply(Assignments.newBuilder().setComplete(true).setMore(true).build());
        assertThat(prefetcher.pushedImages()).containsExactly("sha256:1");

        prefetcher.apply(Assignments.getDefaultInstance());

        assertThat(prefetcher.pushedImages()).isEmpty();
    }
}
