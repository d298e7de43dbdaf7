package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeOrder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses the tasks on one or more volumes until each is copied. It has a thread of its own, because any of the streams
 * may end first.
 */
final class SharedPause {

    private static final Logger log = LoggerFactory.getLogger(SharedPause.class);

    private final VolumeDirectories volumes;
    private final List<String> names;
    private final Duration limit;
    private final String id;
    private final CountDownLatch copies;
    private final CompletableFuture<Moment> begun = new CompletableFuture<>();
    private final CompletableFuture<Duration> ended = new CompletableFuture<>();

    /**
     * The beginning of the pause.
     *
     * @param id empty if the volume has no group
     * @param lasts fails once the tasks have continued
     */
    record Moment(String id, Instant time, ToolProcess.Check lasts) {}

    private SharedPause(VolumeDirectories volumes, List<VolumeOrder> orders) {
        ServeOrder serve = orders.getFirst().getServe();
        this.volumes = volumes;
        this.names = orders.stream().map(VolumeOrder::getVolume).toList();
        this.limit = ProtoTime.toDuration(serve.getMaxPause());
        // Restarted agents may pause a group a second time.
        this.id = serve.getGroupId().isEmpty() ? "" : serve.getGroupId() + "-" + UUID.randomUUID();
        this.copies = new CountDownLatch(orders.size());
    }

    /** Starts the pause. It needs one call of {@link #release} for each order. */
    static SharedPause start(VolumeDirectories volumes, List<VolumeOrder> orders) {
        SharedPause pause = new SharedPause(volumes, orders);
        Thread.ofVirtual().name("volume-pause").start(pause::run);
        return pause;
    }

    Moment awaitBeginning(ToolProcess.Check check) throws IOException, InterruptedException {
        return ToolProcess.await(begun, check);
    }

    /** Reports that one volume needs the pause no longer. */
    void release() {
        copies.countDown();
    }

    /** Returns the duration of the pause. Fails if the tasks have continued before all volumes were copied. */
    Duration awaitEnd() throws IOException, InterruptedException {
        return ToolProcess.await(ended, ToolProcess.Check.NONE);
    }

    private void run() {
        volumes.pauseLock().lock();
        try {
            ended.complete(copies.getCount() == 0 ? Duration.ZERO : pauseUntilCopied());
        } catch (IOException | ContainerRuntimeException | InterruptedException | RuntimeException e) {
            if (e instanceof RuntimeException) {
                log.error("Volumes {}: internal error in their pause", names, e);
            }
            begun.completeExceptionally(VolumeException.of(e));
            ended.completeExceptionally(VolumeException.of(e));
        } finally {
            volumes.pauseLock().unlock();
        }
    }

    private Duration pauseUntilCopied() throws IOException, ContainerRuntimeException, InterruptedException {
        List<ContainerRef> running = runningTasks();
        if (running.isEmpty()) {
            begun.complete(new Moment(id, Instant.now(), ToolProcess.Check.NONE));
            copies.await();
            return Duration.ZERO;
        }
        // The guard resumes the tasks up to a tenth of the limit early.
        Deadline nearLimit = Deadline.after(limit.minus(limit.dividedBy(10)));
        Path record = volumes.recordPause(running);
        try (ContainerPause pause = volumes.host().pause(running, limit)) {
            begun.complete(new Moment(id, Instant.now(), () -> {
                if (pause.isOver()) {
                    throw endedEarly(nearLimit);
                }
            }));
            copies.await();
            return pause.end().orElseThrow(() -> endedEarly(nearLimit));
        } finally {
            Files.deleteIfExists(record);
        }
    }

    /** Whoever has paused a task already resumes it. */
    private List<ContainerRef> runningTasks() throws ContainerRuntimeException, InterruptedException {
        List<VolumeUser> tasks = new ArrayList<>();
        for (String volume : names) {
            tasks.addAll(volumes.tasks(volume));
        }
        return tasks.stream().filter(task -> !task.paused()).map(VolumeUser::container).distinct().toList();
    }

    private VolumeException endedEarly(Deadline nearLimit) {
        return nearLimit.isExpired()
                ? VolumeException.permanent("the pause ended before the copy; its limit is " + GoDuration.format(limit)
                        + ", and changing files take 3 to 5 s per GB: use 0 with a --backup-before dump, or raise"
                        + " --backup-max-pause")
                : VolumeException.retryable(
                        "a task on volume " + String.join(" or ", names) + " was stopped or resumed during the pause");
    }
}
