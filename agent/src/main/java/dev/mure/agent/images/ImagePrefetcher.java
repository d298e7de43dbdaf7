package dev.mure.agent.images;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RegistryLogins;
import dev.mure.agent.runtime.images.ImageLoader;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.Assignments;
import dev.mure.v1.ImagePull;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls the images of rollouts ahead of the tasks that will need them. Best effort: a failure is only logged, because
 * each task still fetches its image if it is missing.
 */
public final class ImagePrefetcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ImagePrefetcher.class);

    /** Fewer than the node's limits for pulls and loads, so that tasks do not queue behind these. */
    private static final int MAX_CONCURRENT_PULLS = 2;
    private static final int MAX_DISK_PERCENT = 90;

    private final ContainerRuntime runtime;
    private final PushedImageProvider pushedImages;
    private final Predicate<ImagePull> isUsedByTask;
    private final ImageCleanup.Disk disk;
    private final ThreadFactory threads;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_PULLS, true);
    /** Includes finished pulls while they are requested, so that each is tried once. */
    private final Map<ImagePull, Thread> pulls = new ConcurrentHashMap<>();
    private List<ImagePull> requested = List.of();

    public ImagePrefetcher(ContainerRuntime runtime, PushedImageProvider pushedImages,
            Predicate<ImagePull> isUsedByTask, ImageCleanup.Disk disk) {
        this(runtime, pushedImages, isUsedByTask, disk, Thread.ofVirtual().name("pull-ahead").factory());
    }

    ImagePrefetcher(ContainerRuntime runtime, PushedImageProvider pushedImages, Predicate<ImagePull> isUsedByTask,
            ImageCleanup.Disk disk, ThreadFactory threads) {
        this.runtime = runtime;
        this.pushedImages = pushedImages;
        this.isUsedByTask = isUsedByTask;
        this.disk = disk;
        this.threads = threads;
    }

    /** Starts and cancels pulls. Call it on one thread, after the tasks have got the assignments. Does not block. */
    public void apply(Assignments assignments) {
        if (assignments.getComplete() || assignments.hasPullAhead()) {
            requested = assignments.getPullAhead().getImagesList();
        }
        if (assignments.getMore()) {
            return;
        }
        pulls.forEach((image, thread) -> {
            // A task that has joined the pull would have to begin it again.
            if (!requested.contains(image) && !(thread.isAlive() && isUsedByTask.test(image))) {
                thread.interrupt();
                pulls.remove(image);
            }
        });
        for (ImagePull image : requested) {
            if (!pulls.containsKey(image)) {
                Thread thread = threads.newThread(() -> run(image));
                pulls.put(image, thread);
                thread.start();
            }
        }
    }

    /** Returns the digests of the pushed images that must be kept although no task uses them yet. Thread-safe. */
    public Set<String> pushedImages() {
        return pulls.keySet().stream().map(ImagePull::getPushedImage).filter(digest -> !digest.isEmpty())
                .collect(Collectors.toSet());
    }

    private void run(ImagePull image) {
        try {
            permits.acquire();
            try {
                pull(image);
            } finally {
                permits.release();
            }
        } catch (ContainerRuntimeException | IOException e) {
            log.info("Can't pull {} ahead of its tasks: {}", image.getImage(), e.getMessage());
        } catch (InterruptedException e) {
            log.debug("Cancelled pulling {} ahead of its tasks", image.getImage());
        }
    }

    private void pull(ImagePull image) throws ContainerRuntimeException, IOException, InterruptedException {
        int percentFull = disk.percentFull();
        if (percentFull >= MAX_DISK_PERCENT) {
            log.info("Not pulling {} ahead of its tasks: the disk is {} % full", image.getImage(), percentFull);
        } else if (image.getPushedImage().isEmpty()) {
            runtime.pullIfMissing(ImageName.parse(image.getImage()).pinnedTo(image.getImageDigest()),
                    image.getPlatform(), image.hasRegistryLogin()
                            ? Optional.of(RegistryLogins.of(image.getRegistryLogin()))
                            : Optional.empty());
        } else {
            Optional<ImageLoader> loader = runtime.imageLoader();
            if (loader.isPresent() && !loader.get().loaded().contains(image.getPushedImage())) {
                pushedImages.provide(image.getPushedImage(), (_, _) -> {});
            }
        }
    }

    @Override
    public void close() {
        pulls.values().forEach(Thread::interrupt);
    }
}
