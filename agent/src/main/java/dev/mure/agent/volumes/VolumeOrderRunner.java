package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.features.ProtoTime;
import dev.mure.node.ExponentialBackoff;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.PullOrder;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes each order once on a thread of its own, and deletes the mirrors and placeholders that no order needs. */
final class VolumeOrderRunner {

    private static final Logger log = LoggerFactory.getLogger(VolumeOrderRunner.class);

    /** The names that the engine allows for local volumes. They are safe in a path and in a URL. */
    private static final Pattern VOLUME_NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}");
    private static final ExponentialBackoff CLEANUP_BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(250), Duration.ofMinutes(1));
    /** Together they take long enough for the containers of a cancelled move to be removed. */
    private static final int ATTEMPTS_BEFORE_FORCE = 8;
    private static final String BACKUP_LOCK = "backup/";
    private static final String INCOMING_LOCK = "incoming/";

    private final VolumeDirectories volumes;
    private final BackupStore backups;
    private final AgentVolumes.Dialer dialer;
    private final VolumeSettings settings;
    private final AgentVolumes node;
    private final Consumer<VolumeResult> results;
    private final Map<String, TransferProgress> progress = new ConcurrentHashMap<>();
    private final Semaphore cleanupRequests = new Semaphore(0);
    private final Thread cleaner =
            Thread.ofVirtual().name("volume-cleanup").unstarted(new RestartingLoop(this::runCleanup, log::error));
    private volatile VolumeOrders orders = VolumeOrders.getDefaultInstance();

    // Guarded by this.
    private final Map<String, Thread> workers = new HashMap<>();
    /** The mirrors in use. A withdrawn order keeps its mirror until its programs are gone. */
    private final Set<String> locked = new HashSet<>();

    VolumeOrderRunner(AgentVolumes node, VolumeDirectories volumes, BackupStore backups, AgentVolumes.Dialer dialer,
            VolumeSettings settings, Consumer<VolumeResult> results) {
        this.node = node;
        this.volumes = volumes;
        this.backups = backups;
        this.dialer = dialer;
        this.settings = settings;
        this.results = results;
    }

    static void requireValidName(String volume) throws VolumeException {
        if (!VOLUME_NAME.matcher(volume).matches()) {
            throw VolumeException.permanent("'" + volume + "' is not the name of a local volume");
        }
    }

    /** Replaces the orders. Does not block. */
    synchronized void apply(VolumeOrders latest) {
        orders = latest;
        Set<String> ids = latest.getOrdersList().stream().map(VolumeOrder::getId).collect(Collectors.toSet());
        workers.forEach((id, worker) -> {
            if (!ids.contains(id)) {
                worker.interrupt();
            }
        });
        workers.keySet().retainAll(ids);
        progress.keySet().retainAll(ids);
        for (VolumeOrder order : latest.getOrdersList()) {
            if (!order.hasServe() && !workers.containsKey(order.getId())) {
                workers.put(order.getId(),
                        Thread.ofVirtual().name("volume-" + order.getVolume()).start(() -> run(order)));
            }
        }
        if (cleaner.getState() == Thread.State.NEW) {
            cleaner.start();
        }
        cleanupRequests.release();
    }

    /** Stops all work, and leaves the mirrors for the next agent. */
    synchronized void close() {
        workers.values().forEach(Thread::interrupt);
        cleaner.interrupt();
    }

    TransferProgress progress(String operationId) {
        long done = 0;
        long total = 0;
        for (VolumeOrder order : orders.getOrdersList()) {
            TransferProgress current = progress.get(order.getId());
            if (current != null && order.getOperationId().equals(operationId)) {
                done += current.getDoneBytes();
                total += current.getTotalBytes();
            }
        }
        return TransferProgress.newBuilder().setDoneBytes(done).setTotalBytes(total < done ? 0 : total).build();
    }

    private void run(VolumeOrder order) {
        String step = order.getStepCase().name().toLowerCase(Locale.ROOT);
        VolumeResult.Builder result;
        try {
            result = executeLocked(order);
        } catch (InterruptedException e) {
            log.info("Volume {}: {} withdrawn", order.getVolume(), step);
            return;
        } catch (IOException | ContainerRuntimeException | RuntimeException e) {
            if (e instanceof RuntimeException) {
                log.error("Volume {}: internal error in {}", order.getVolume(), step, e);
            }
            VolumeException failure = VolumeException.of(e);
            result = VolumeResult.newBuilder().setError(failure.reason()).setRetryable(failure.isRetryable())
                    .setDamaged(failure.is(VolumeException.Kind.DAMAGED));
        }
        if (Thread.currentThread().isInterrupted()) {
            return;
        }
        if (result.getError().isEmpty()) {
            log.info("Volume {}: {} finished", order.getVolume(), step);
        } else {
            log.warn("Volume {}: {} failed: {}", order.getVolume(), step, result.getError());
        }
        results.accept(result.setOrderId(order.getId()).build());
    }

    private VolumeResult.Builder executeLocked(VolumeOrder order)
            throws IOException, ContainerRuntimeException, InterruptedException {
        requireValidName(order.getVolume());
        String key = lockKey(order);
        lock(key);
        try {
            var _ = volumes.stateDirectory(); // Tells the next agent that there may be something to clean up.
            return execute(order);
        } finally {
            unlock(key);
            cleanupRequests.release();
        }
    }

    private String lockKey(VolumeOrder order) {
        if (order.hasCopyRepository()) {
            return INCOMING_LOCK + order.getVolume();
        }
        return order.hasBackup() || order.hasVerify() || order.hasDeleteRepository()
                ? BACKUP_LOCK + order.getVolume()
                : volumes.mirrorName(order);
    }

    private VolumeResult.Builder execute(VolumeOrder order)
            throws IOException, ContainerRuntimeException, InterruptedException {
        VolumeResult.Builder result = VolumeResult.newBuilder();
        switch (order.getStepCase()) {
            case PULL -> pull(order, result);
            case EXTRACT -> extract(order);
            case ADOPT -> {
                node.requireEngine();
                result.setSetAside(volumes.adopt(order));
            }
            case MARK -> {
                node.requireEngine();
                volumes.mark(order);
            }
            case BACKUP -> {
                node.requireRsync();
                node.requireRestic();
                return new BackupJob(backups, order,
                        reader(order, order.getBackup().getSource(), backups.mirror(order.getVolume()))).run();
            }
            case VERIFY -> {
                node.requireRestic();
                backups.verify(order.getVolume(), order.getVerify().getRepository());
            }
            case COPY_REPOSITORY -> {
                node.requireRsync();
                node.requireRestic();
                result.setRepositoryNumber(backups.copyRepository(order,
                        mirror -> reader(order, order.getCopyRepository().getSource(), mirror)));
            }
            case DELETE_REPOSITORY ->
                    backups.deleteRepository(order.getVolume(), order.getDeleteRepository().getRepositoryNumber());
            case SERVE, STEP_NOT_SET -> throw VolumeException.permanent("the agent is too old for the order");
        }
        return result;
    }

    private void pull(VolumeOrder order, VolumeResult.Builder result)
            throws IOException, ContainerRuntimeException, InterruptedException {
        node.requireRsync();
        PullOrder pull = order.getPull();
        Mirror mirror = volumes.mirror(order);
        // A restarted agent gets a finished order again, and the managers may already rely on its result.
        if (!mirror.completedBy().equals(order.getId())) {
            VolumeReader.Pass pass = reader(order, pull.getSource(), mirror)
                    .pass(pull.getLast() ? VolumePassRequest.Kind.STOPPED : VolumePassRequest.Kind.LIVE);
            if (pull.getLast()) {
                mirror.setCompletedBy(order.getId());
            }
            result.setChangedBytes(pass.changedBytes()).setDuration(ProtoTime.toProto(pass.duration()));
        }
        var _ = volumes.findOrReserve(order.getVolume(), pull.getLabelsList());
    }

    private void extract(VolumeOrder order) throws IOException, ContainerRuntimeException, InterruptedException {
        node.requireEngine();
        node.requireRestic();
        Mirror mirror = volumes.mirror(order);
        // A step that is repeated for another volume of the restore does not extract this one again.
        String snapshot = order.getExtract().getSnapshotId();
        if (snapshot.isEmpty() || !List.of(order.getId(), snapshot).contains(mirror.completedBy())) {
            backups.extract(order.getExtract(), mirror, current -> progress.put(order.getId(), current));
            mirror.setCompletedBy(snapshot);
        }
        var _ = volumes.findOrReserve(order.getVolume(), order.getExtract().getLabelsList());
    }

    private VolumeReader reader(VolumeOrder order, VolumeSource source, Mirror mirror) {
        return new VolumeReader(dialer, settings, order, source, mirror,
                current -> progress.put(order.getId(), current));
    }

    private synchronized void lock(String key) throws InterruptedException {
        while (!locked.add(key)) {
            wait();
        }
    }

    private synchronized void unlock(String key) {
        locked.remove(key);
        notifyAll();
    }

    /** Locks a mirror if no order uses or needs it. */
    private synchronized boolean lockIfUnused(String key) {
        for (VolumeOrder order : orders.getOrdersList()) {
            if (key.equals(lockKey(order)) && !order.hasVerify() && !order.hasDeleteRepository()) {
                return false;
            }
        }
        return orders.getBackedUpVolumesList().stream().noneMatch(volume -> key.equals(BACKUP_LOCK + volume))
                && locked.add(key);
    }

    // --- Cleanup

    private void runCleanup() {
        int failures = 0;
        try {
            while (true) {
                if (failures == 0) {
                    cleanupRequests.acquire();
                } else if (cleanupRequests.tryAcquire(CLEANUP_BACKOFF.delay(failures).toMillis(),
                        TimeUnit.MILLISECONDS)) {
                    failures = 0;
                }
                cleanupRequests.drainPermits();
                failures = cleanUp(failures >= ATTEMPTS_BEFORE_FORCE) ? 0 : failures + 1;
            }
        } catch (InterruptedException e) {
            log.debug("Stopped deleting unused mirrors");
        }
    }

    /** Returns false if something remains to be deleted. */
    boolean cleanUp(boolean force) throws InterruptedException {
        boolean clean = true;
        try {
            for (String volume : backups.list()) {
                runIfUnused(BACKUP_LOCK + volume, () -> backups.deleteMirror(volume));
                runIfUnused(INCOMING_LOCK + volume, () -> backups.deleteIncoming(volume));
            }
            for (EngineVolume volume : volumes.host().list()) {
                clean &= deleteIfUnused(volume, force);
            }
            return clean;
        } catch (IOException | ContainerRuntimeException e) {
            log.debug("Cannot delete unused mirrors yet", e);
            return false;
        }
    }

    private void runIfUnused(String key, BackupStore.Work work) throws IOException, InterruptedException {
        if (lockIfUnused(key)) {
            try {
                work.run();
            } finally {
                unlock(key);
            }
        }
    }

    private boolean deleteIfUnused(EngineVolume volume, boolean force) throws InterruptedException {
        String name = volume.name();
        try {
            if (volumes.isPlaceholder(volume)) {
                volumes.deletePlaceholder(name, () -> orders.getOrdersList().stream().anyMatch(
                        order -> order.getVolume().equals(name)
                                && (order.hasPull() || order.hasExtract() || order.hasAdopt())),
                        force);
            } else if (volumes.isMirror(volume) && lockIfUnused(name)) {
                try {
                    volumes.host().delete(name);
                } finally {
                    unlock(name);
                }
            }
            return true;
        } catch (IOException | ContainerRuntimeException e) {
            log.debug("Volume {}: not deleted yet", name, e);
            return false;
        }
    }
}
