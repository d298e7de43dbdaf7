package dev.mure.manager.planning.node;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.features.RuntimeOptions;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that a node's agent supports everything that a task's spec sets: an older agent would silently ignore unknown
 * fields, and a runtime rejects the options that it lacks.
 */
public final class AgentCompatibility {

    /** Ignorable, but rejected by engines whose kernel lacks support for it. */
    public static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private AgentCompatibility() {}

    /**
     * The parts of a task that an agent might not support.
     *
     * @param level the feature level that the agent needs
     * @param options the {@link RuntimeOptions} that the task uses
     */
    public record Required(int level, Set<String> options) {}

    /** Returns what a task requires. Placement is excluded, because agents do not evaluate it. */
    public static Required requiredBy(TaskSpec spec, EndpointSpec endpoint) {
        Set<String> options = new HashSet<>(RuntimeOptions.usedBy(spec));
        if (spec.getResources().getLimits().getNanoCpus() != 0) {
            options.add(CPU_LIMIT);
        }
        int specLevel = NewFields.of(spec.hasPlacement() ? spec.toBuilder().clearPlacement().build() : spec).level();
        return new Required(Math.max(specLevel, NewFields.of(endpoint).level()), options);
    }

    /** Returns the reason why the agent cannot run a task, if any. */
    public static Optional<PlacementFailure> check(NodeDescription agent, Required required) {
        if (agent.getFeatureLevel() < required.level()) {
            return Optional.of(PlacementFailure.OLDER_AGENT);
        }
        return Collections.disjoint(agent.getUnsupportedList(), required.options())
                ? Optional.empty()
                : Optional.of(PlacementFailure.UNSUPPORTED);
    }

    /** True unless the port has a new field that the agent lacks. A held agent keeps the ports of its tasks. */
    public static boolean supportsPort(NodeDescription agent, IngressPort port) {
        return Math.max(FeatureLevel.MINIMUM, agent.getFeatureLevel()) >= NewFields.of(port).level();
    }

    /**
     * True if the task must not be created on its node. That happens when the agent was downgraded after the task was
     * placed. A task whose container already exists keeps running.
     */
    public static boolean isUnsupported(ClusterState state, Task task) {
        return TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)
                && TaskStates.isDesired(task)
                && state.node(task.getNodeId())
                        .filter(node -> !supportsEverything(node.getDescription()))
                        .flatMap(node -> state.revision(task.getServiceId(), task.getRevision())
                                .flatMap(revision -> check(node.getDescription(),
                                        requiredBy(revision.getTask(), EndpointSpec.getDefaultInstance()))))
                        .isPresent();
    }

    /** Spares each starting task the scan of its spec, which uses reflection. */
    private static boolean supportsEverything(NodeDescription agent) {
        return agent.getFeatureLevel() >= FeatureLevel.CURRENT && agent.getUnsupportedCount() == 0;
    }
}
