package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.node.SessionContinuity;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.SlotIndex;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds the services whose replicas all run on one node, although another node could run one. */
public final class PiledReplicas {

    /** A node that has only just returned may be flapping, or about to be rebooted again. */
    private static final long MIN_READY_MILLIS = Duration.ofMinutes(5).toMillis();

    private final ClusterState state;
    private final long nowMillis;
    /** Created on first use, because it visits every node. */
    private @Nullable Function<Task, Optional<Node>> scheduler;

    public PiledReplicas(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    public Optional<Cause> of(Service service) {
        SlotIndex slots = state.slotIndex(service.getId());
        if (!service.hasReplicated() || service.hasJob() || slots.steadyCount() < 2 || !slots.unsteady().isEmpty()
                || state.liveTasksByNode(service.getId()).size() != 1
                || state.rollout(service.getId()).filter(RolloutStates::isUnfinished).isPresent()) {
            return Optional.empty();
        }
        Task task = state.tasksOfService(service.getId()).stream().filter(TaskStates::isRunning).findFirst()
                .orElseThrow();
        if (!task.getOnlyNodeId().isEmpty() || state.currentRevision(service)
                .filter(revision -> LocalVolumes.hasNamedVolume(revision.getTask())).isPresent()) {
            return Optional.empty();
        }
        List<String> ties = new BindLocator(state).pathsTiedTo(task, task.getNodeId());
        // Slot 0 has no data, and so shows where a replica would go without the ties.
        Task replacement = NewTask.gated(() -> "", new SlotId(service.getId(), ties.isEmpty() ? task.getSlot() : 0),
                service.getRevision(), Optional.of(task)).build();
        if (scheduler == null) {
            scheduler = Scheduler.bestNodes(state, nowMillis);
        }
        return scheduler.apply(replacement)
                .filter(node -> !node.getId().equals(task.getNodeId()) && isSettled(node))
                .map(node -> new Cause(ProblemKind.REPLICAS_NOT_SPREAD, Urgency.URGENCY_WAITS,
                        "all " + slots.steadyCount() + " replicas run on " + Advice.nodeName(state, task)
                                + (ties.isEmpty()
                                        ? ", although " + node.getName() + " could run one"
                                        : ", because they may write to " + String.join(", ", ties) + " there"),
                        () -> ties.isEmpty()
                                ? Advice.restart("spread them with a rolling restart", service)
                                : adviseOnTies(node)));
    }

    private static Advice adviseOnTies(Node free) {
        return new Advice(
                "if they only read that, provide it on " + free.getName() + " too and mount it read-only (:ro);"
                        + " otherwise move it to shared storage, or constrain the service to its node",
                "");
    }

    private boolean isSettled(Node node) {
        return SessionContinuity.isConnected(node, nowMillis) && !NodeConditions.hasDiskFault(node)
                && nowMillis - SessionContinuity.connectedSinceMillis(node) >= MIN_READY_MILLIS;
    }
}
