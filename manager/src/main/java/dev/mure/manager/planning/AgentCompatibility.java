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

/** Whether a node's agent does all that a task's spec sets: an older one would pass over what it does not know, without a word. */
public final class AgentCompatibility {

    /** Known to all agents, and refused by engines without the kernel's means for it. */
    private static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private AgentCompatibility() {}

    /** What of a spec an agent may not do. Where tasks may run is none of its business. */
    public static NewFields wanted(TaskSpec spec) {
        NewFields fields = NewFields.in(spec.hasPlacement() ? spec.toBuilder().clearPlacement().build() : spec);
        return spec.getResources().getLimits().getNanoCpus() == 0 ? fields : fields.and(CPU_LIMIT);
    }

    /**
     * Why it does not.
     *
     * @param wanted see {@link #wanted}
     */
    public static Optional<PlacementFailure> obstacle(NodeDescription agent, NewFields wanted) {
        if (FeatureLevel.of(agent.getFeatureLevel()) < wanted.level()) {
            return Optional.of(PlacementFailure.OLDER_AGENT);
        }
        return Collections.disjoint(agent.getUnsupportedList(), wanted.names())
                ? Optional.empty()
                : Optional.of(PlacementFailure.UNSUPPORTED);
    }

    /** Whether an agent passes on what comes to that published port. */
    public static boolean knows(NodeDescription agent, IngressPort port) {
        return FeatureLevel.of(agent.getFeatureLevel()) >= NewFields.in(port).level();
    }

    /**
     * Whether the task must not be made on its node. That happens when the agent was replaced by an older one after the task was placed.
     * One whose container is there already runs on.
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
