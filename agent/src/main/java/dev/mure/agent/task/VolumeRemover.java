package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.VolumeDeletion;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes volumes that the cluster gave up, each until it is done: the containers of old tasks may have to go first. */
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

    /** Begins unless it was begun already. Does not block. */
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

    /** Why it is still there; empty when it is gone. */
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

    /** Ends all; the next session orders anew what is left. */
    @Override
    public void close() {
        underWay.values().forEach(Thread::interrupt);
    }
}
