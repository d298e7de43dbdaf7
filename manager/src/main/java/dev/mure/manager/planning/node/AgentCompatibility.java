package dev.mure.manager.planning.node;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Assignment;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.Collections;
import java.util.Optional;

/**
 * Checks that a node's agent supports everything that a task's spec sets, because an older agent would silently ignore
 * unknown fields.
 */
public final class AgentCompatibility {

    /** Known to all agents, but rejected by engines whose kernel lacks support for it. */
    public static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private AgentCompatibility() {}

    /**
     * Returns the fields of a spec that an agent might not support. Placement is excluded, because agents do not
     * evaluate it.
     */
    public static NewFields requiredFields(TaskSpec spec) {
        NewFields fields = NewFields.of(spec.hasPlacement() ? spec.toBuilder().clearPlacement().build() : spec);
        return spec.getResources().getLimits().getNanoCpus() == 0 ? fields : fields.with(CPU_LIMIT);
    }

    /** Returns what a service requires beyond its spec: an older agent would run a one-off task without its command. */
    public static NewFields requiredFields(Optional<Service> service) {
        return service.filter(Service::hasOneOff).isPresent()
                ? NewFields.of(Assignment.newBuilder().setOneOff(true).build())
                : NewFields.NONE;
    }

    /**
     * Returns the reason why the agent cannot honour the fields, if any.
     *
     * @param required the result of {@link #requiredFields(TaskSpec)}
     */
    public static Optional<PlacementFailure> check(NodeDescription agent, NewFields required) {
        if (FeatureLevel.of(agent.getFeatureLevel()) < required.level()) {
            return Optional.of(PlacementFailure.OLDER_AGENT);
        }
        return Collections.disjoint(agent.getUnsupportedList(), required.names())
                ? Optional.empty()
                : Optional.of(PlacementFailure.UNSUPPORTED);
    }

    /** True if the node's agent is older than the previous release. It keeps its tasks, but is given no work. */
    public static boolean isTooOld(Node node) {
        return node.hasDescription() && node.getDescription().getFeatureLevel() < FeatureLevel.MINIMUM;
    }

    /** True if the agent can proxy this published port. */
    public static boolean supportsPort(NodeDescription agent, IngressPort port) {
        return FeatureLevel.of(agent.getFeatureLevel()) >= NewFields.of(port).level();
    }

    /**
     * True if the task must not be created on its node. That happens when the agent was downgraded after the task was
     * placed. A task whose container already exists keeps running.
     */
    public static boolean isUnsupported(ClusterState state, Task task) {
        return state.featureLevel() > FeatureLevel.FIRST
                && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)
                && TaskStates.isDesired(task)
                && state.node(task.getNodeId())
                        .filter(node -> !supportsEverything(node.getDescription()))
                        .flatMap(node -> check(node.getDescription(), requiredFieldsOf(state, task)))
                        .isPresent();
    }

    /** Spares each starting task the scan of its spec, which uses reflection. */
    private static boolean supportsEverything(NodeDescription agent) {
        return agent.getFeatureLevel() >= FeatureLevel.CURRENT && agent.getUnsupportedCount() == 0;
    }

    private static NewFields requiredFieldsOf(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .map(spec -> requiredFields(spec).with(requiredFields(state.service(task.getServiceId()))))
                .orElse(NewFields.NONE);
    }
}
