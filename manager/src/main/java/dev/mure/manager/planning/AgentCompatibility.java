package dev.mure.manager.planning;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Revision;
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
    private static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private AgentCompatibility() {}

    /**
     * Returns the fields of a spec that an agent might not support. Placement is excluded, because agents do not
     * evaluate it.
     */
    public static NewFields wanted(TaskSpec spec) {
        NewFields fields = NewFields.in(spec.hasPlacement() ? spec.toBuilder().clearPlacement().build() : spec);
        return spec.getResources().getLimits().getNanoCpus() == 0 ? fields : fields.and(CPU_LIMIT);
    }

    /**
     * Returns the reason why the agent cannot honour the fields, if any.
     *
     * @param required the result of {@link #requiredFields}
     */
    public static Optional<PlacementFailure> obstacle(NodeDescription agent, NewFields wanted) {
        if (FeatureLevel.of(agent.getFeatureLevel()) < wanted.level()) {
            return Optional.of(PlacementFailure.OLDER_AGENT);
        }
        return Collections.disjoint(agent.getUnsupportedList(), wanted.names())
                ? Optional.empty()
                : Optional.of(PlacementFailure.UNSUPPORTED);
    }

    /** True if the agent can proxy this published port. */
    public static boolean knows(NodeDescription agent, IngressPort port) {
        return FeatureLevel.of(agent.getFeatureLevel()) >= NewFields.in(port).level();
    }

    /**
     * True if the task must not be created on its node. That happens when the agent was downgraded after the task was
     * placed. A task whose container already exists keeps running.
     */
    public static boolean lacking(ClusterState state, Task task) {
        return state.featureLevel() > FeatureLevel.FIRST
                && TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_READY)
                && TaskStates.wanted(task)
                && state.node(task.getNodeId())
                        .flatMap(node -> obstacle(node.getDescription(), wantedBy(state, task)))
                        .isPresent();
    }

    private static NewFields wantedBy(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .map(AgentCompatibility::wanted)
                .orElse(NewFields.NONE);
    }
}
