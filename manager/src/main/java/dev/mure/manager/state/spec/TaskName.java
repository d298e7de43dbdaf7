package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Optional;

/** Builds the full name of a task and its container, in Docker's format. */
public final class TaskName {

    private TaskName() {}

    /** Returns {@code SERVICE.SLOT.ID}; a global service has the node's id in place of the slot. */
    public static String of(ClusterState state, Task task) {
        Optional<Service> service = state.service(task.getServiceId());
        String slotOrNode = service.filter(Service::hasGlobal).isPresent()
                ? task.getOnlyNodeId()
                : Integer.toString(task.getSlot());
        return service.map(Service::getName).orElse("") + '.' + slotOrNode + '.' + task.getId();
    }
}
