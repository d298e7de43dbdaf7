package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;

/** How long a task waits because those before it in its slot ended by themselves. */
public final class RestartDelay {

    private RestartDelay() {}

    /**
     * State time at which it is over; 0 if there is none. What a registry refused is tried at once when the service has got another login
     * since.
     */
    public static long endMillis(ClusterState state, Task task) {
        long end = task.getRestart().getNotBeforeClockMillis();
        boolean refused = end > 0 && state.task(task.getPredecessorId())
                .map(before -> before.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE)
                .orElse(true);
        return refused
                && loginVersion(state, task.getServiceId(), task.getRevision()) > task.getMeta().getCreatedVersion()
                        ? 0
                        : end;
    }

    /** When the service got the login for the registry of a revision's image; 0 if it has none. */
    public static long loginVersion(ClusterState state, String serviceId, long revision) {
        return state.revision(serviceId, revision)
                .map(Revision::getTask)
                .flatMap(spec -> ServiceLogins.version(state, serviceId, spec.getContainer().getImage()))
                .orElse(0L);
    }
}
