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
    private final Map<String, Thread> deletions = new ConcurrentHashMap<>();

    VolumeRemover(ContainerRuntime runtime, StatusSink statuses, SupervisionSettings settings) {
        this.runtime = runtime;
        this.statuses = statuses;
        this.settings = settings;
    }

    /** Starts deleting a volume, unless that is already in progress. Does not block. */
    void deleteAsync(String name) {
        Thread _ = deletions.computeIfAbsent(name,
                volume -> Thread.ofVirtual().name("delete-volume-" + volume).start(() -> delete(volume)));
    }

    private void delete(String name) {
        Backoff backoff = Backoff.none(settings);
        String reportedError = "";
        try {
            while (true) {
                String error = tryToDelete(name);
                if (!error.equals(reportedError) || error.isEmpty()) {
                    statuses.report(VolumeDeletion.newBuilder().setName(name).setError(error).build());
                }
                if (error.isEmpty()) {
                    return;
                }
                reportedError = error;
                backoff = backoff.next();
                backoff.sleep();
            }
        } catch (InterruptedException e) {
            log.debug("Volume {}: deletion closed", name);
        } finally {
            deletions.remove(name);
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
            return TaskStatusReporter.truncate(e.reason());
        } catch (RuntimeException e) {
            log.error("Volume {}: internal error in its deletion", name, e);
            return "internal error in the agent: see its log";
        }
    }

    /** Cancels all deletions; the next session requests the remaining ones again. */
    @Override
    public void close() {
        deletions.values().forEach(Thread::interrupt);
    }
}
