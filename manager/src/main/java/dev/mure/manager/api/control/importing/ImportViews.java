package dev.mure.manager.api.control.importing;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.network.ClosedPorts;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ImportView;
import dev.mure.v1.ImportView.Progress;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds the progress views of imported services. */
final class ImportViews {

    /**
     * Consecutive restarts that count as a crash loop. With the default delays they take over a minute, in which a
     * database of the same step can become ready for its clients.
     */
    private static final int CRASH_LOOP_RESTARTS = 5;

    private final ClusterState state;

    ImportViews(ClusterState state) {
        this.state = state;
    }

    ImportView of(Service service) {
        ImportView.Builder view = ImportView.newBuilder()
                .setServiceId(service.getId())
                .setServiceName(service.getName())
                .setArrival(service.getArrival())
                .setRemoved(service.getRemoved())
                .setUpdated(service.getRevision() > 1);
        if (service.getRemoved()) {
            return view.build();
        }
        if (!ImportPhases.isInProgress(service)) {
            view.getArrivalBuilder().clearNodeIds().addAllNodeIds(lastNodeIds(service));
            return view.setProgress(Progress.GOOD).build();
        }
        return view.mergeFrom(progress(service)).build();
    }

    /**
     * Returns the node on which each slot last ran. For a slot that is not known to have run, or was scaled away, the
     * data is still on the node where it was imported.
     */
    private List<String> lastNodeIds(Service service) {
        SortedMap<Integer, String> nodes = new TreeMap<>();
        if (service.hasReplicated()) {
            service.getArrival().getNodeIdsList().forEach(node -> nodes.put(nodes.size() + 1, node));
        }
        for (Slot slot : Slot.existingOf(state, service.getId())) {
            slot.tasks()
                    .stream()
                    .filter(task -> task.getStatus().getRunningClockMillis() > 0
                            || task.getStatus().getContainer().getStarted())
                    .forEach(task -> nodes.put(slot.number(), task.getNodeId()));
        }
        return List.copyOf(nodes.values());
    }

    private ImportView progress(Service service) {
        boolean held = ImportPhases.awaitsCutover(service);
        List<Slot> slots = Slot.existingOf(state, service.getId());
        Optional<ImportView> unfinished = slots.stream()
                .flatMap(slot -> (held ? unprepared(slot) : notRunning(slot)).stream())
                .max(Comparator.comparing(view -> view.getProgress() == Progress.FAILED));
        if (unfinished.isPresent()) {
            return unfinished.get();
        }
        String problem = slots.size() < service.getArrival().getNodeIdsCount()
                ? "has fewer tasks than in the swarm"
                : ClosedPorts.describe(state, service);
        if (!problem.isEmpty()) {
            return ImportView.newBuilder().setMessage(service.getName() + ": " + problem).build();
        }
        boolean monitoring =
                !held && !slots.isEmpty() && state.currentRevision(service).filter(Revision::getStable).isEmpty();
        return ImportView.newBuilder().setProgress(monitoring ? Progress.UP : Progress.GOOD).build();
    }

    /**
     * Returns the status of a slot that is not prepared yet. The swarm is still serving, so any failure is reported
     * immediately instead of waiting for retries.
     */
    private Optional<ImportView> unprepared(Slot slot) {
        Task last = slot.tasks().getLast();
        if (last.getStatus().getState() == TaskState.TASK_STATE_READY && EffectiveTaskState.fillsSlot(state, last)) {
            return Optional.empty();
        }
        return Optional.of(slot.tasks().stream()
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_REJECTED
                        || task.getStatus().getState() == TaskState.TASK_STATE_FAILED)
                .findFirst()
                .map(task -> taskProgress(task, Progress.FAILED, "can't be prepared"))
                .orElseGet(() -> taskProgress(last, Progress.UNDER_WAY, "is being prepared")));
    }

    private Optional<ImportView> notRunning(Slot slot) {
        Task last = slot.tasks().getLast();
        if (EffectiveTaskState.isRunning(state, last) || EffectiveTaskState.hasSucceeded(state, last)) {
            return Optional.empty();
        }
        if (slot.desiredTasks().isEmpty() || last.getRestart().getInARow() >= CRASH_LOOP_RESTARTS) {
            Task terminated = slot.tasks().reversed().stream().filter(TaskStates::isTerminal).findFirst().orElse(last);
            return Optional.of(taskProgress(terminated, Progress.FAILED, "keeps exiting"));
        }
        return Optional.of(taskProgress(last, Progress.UNDER_WAY, "is starting"));
    }

    private ImportView taskProgress(Task task, Progress progress, String defaultMessage) {
        String problem = new TaskProblem(state).describeOrError(task);
        return ImportView.newBuilder()
                .setProgress(progress)
                .setMessage(SlotName.of(state, task) + ": " + (problem.isEmpty() ? defaultMessage : problem))
                .addAllLastOutput(task.getStatus().getLastOutputList())
                .build();
    }
}
