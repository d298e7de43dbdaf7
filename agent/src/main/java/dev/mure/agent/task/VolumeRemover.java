package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.VolumeDeletion;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the volumes that the cluster has released, retrying each until it succeeds: the containers of old tasks may
 * have to be removed first.
 */
final class VolumeRemover implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(VolumeRemover.class);

    private final ContainerRuntime runtime;
    private final StatusSink statuses;
    private final SupervisionSettings settings;
    private final Map<String, Thread> underWay = new ConcurrentHashMap<>();

    VolumeRemover(ContainerRuntime runtime, StatusSink statuses, SupervisionSettings settings) {
        this.runtime = runtime;
        this.statuses = statuses;
        this.settings = settings;
    }

    /** Starts deleting a volume, unless that is already in progress. Does not block. */
    void begin(String name) {
        Thread _ = underWay.computeIfAbsent(name,
                volume -> Thread.ofVirtual().name("delete-volume-" + volume).start(() -> delete(volume)));
    }

    private void delete(String name) {
        Backoff trouble = Backoff.none(settings);
        String told = "";
        try {
            while (true) {
                String error = tryToDelete(name);
                if (!error.equals(told) || error.isEmpty()) {
                    statuses.report(VolumeDeletion.newBuilder().setName(name).setError(error).build());
                }
                if (error.isEmpty()) {
                    return;
                }
                told = error;
                trouble = trouble.next();
                trouble.sleep();
            }
        } catch (InterruptedException e) {
            log.debug("Volume {}: deletion closed", name);
        } finally {
            underWay.remove(name);
        }
    }

    /** Returns the error message; empty if the volume is gone. */
    private String tryToDelete(String name) throws InterruptedException {
        try {
            runtime.deleteVolume(name);
            log.info("Deleted volume {}", name);
            return "";
        } catch (ContainerRuntimeException e) {
            log.debug("Volume {}: not deleted yet", name, e);
            return TaskStatusReporter.cut(e.reason());
        }
    }

    /** Cancels all deletions; the next session requests the remaining ones again. */
    @Override
    public void close() {
        underWay.values().forEach(Thread::interrupt);
    }
}
