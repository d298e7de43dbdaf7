package dev.mure.manager.planning.explain.model;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Optional;

/**
 * Formats the user-facing name of a slot, such as {@code web.2}. A slot of a global service is named after its node,
 * such as {@code web.n1}.
 */
public final class SlotName {

    private SlotName() {}

    public static String of(ClusterState state, Task task) {
        Optional<Service> service = state.service(task.getServiceId());
        return service.map(Service::getName).orElse("?") + '.' + suffix(state, task);
    }

    private static String suffix(ClusterState state, Task task) {
        return task.getOnlyNodeId().isEmpty()
                ? Integer.toString(task.getSlot())
                : state.node(task.getOnlyNodeId()).map(Node::getName).orElse(task.getOnlyNodeId());
    }
}
