package dev.mure.agent.session;

import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ServiceIds;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Builds what a node tells its manager about itself: the hello message and the heartbeats.
 *
 * @param description the node description; a change starts a new session
 * @param problem the reason why the node cannot run tasks; empty if it can
 * @param containers the standalone containers in attachable networks; empty while they are unknown
 * @param volumes the names of the engine's volumes; empty while they are unknown
 */
public record NodeReports(String nodeName, Supplier<NodeDescription> description, Supplier<String> problem,
        Supplier<Optional<AttachedContainers>> containers, Supplier<Optional<List<String>>> volumes, TaskRegistry tasks,
        ImageCleanup images,
        PushedImageStore pushedImages, Optional<SavedLogs> savedLogs) {

    Hello.Builder hello() {
        return Hello.newBuilder()
                .setNodeName(nodeName)
                .addAllRunningTasks(tasks.runningTasks())
                .setDescription(description.get())
                .addAllHeldTaskIds(tasks.taskIdsWithContainer())
                .setProblem(problem.get())
                .addAllNeighbours(tasks.predecessors().neighbours())
                .addAllVolumes(tasks.predecessors().volumes());
    }

    /** True if a hello message with this description no longer holds, or lacked containers that can now be listed. */
    boolean needsNewHello(NodeDescription sent) {
        return !description.get().equals(sent) || (!tasks.isAdopted() && problem.get().isEmpty());
    }

    /** The heartbeats of one session, which carry only what has changed. */
    final class Heartbeats {

        private Optional<AttachedContainers> sentContainers = Optional.empty();
        private Optional<List<String>> sentVolumes = Optional.empty();
        private Set<String> sentLogs = Set.of();

        /** @param due false if statuses were just sent, so that only news needs a heartbeat */
        Optional<Heartbeat> next(boolean due) {
            Optional<AttachedContainers> attached = containers.get();
            boolean changed = !attached.equals(sentContainers);
            Optional<ImageInventory> inventory = pushedImages.takeInventoryChange();
            if (!due && !changed && inventory.isEmpty()) {
                return Optional.empty();
            }
            Heartbeat.Builder heartbeat =
                    Heartbeat.newBuilder().setProblem(problem.get()).addAllUnusedImages(images.takeCandidates());
            attached.filter(_ -> changed).ifPresent(heartbeat::setContainers);
            inventory.ifPresent(heartbeat::setImages);
            sentContainers = attached;
            Optional<List<String>> names = volumes.get();
            names.filter(_ -> !names.equals(sentVolumes))
                    .ifPresent(current -> heartbeat.getVolumesBuilder().addAllNames(current));
            sentVolumes = names;
            Set<String> logs = savedLogs.map(SavedLogs::serviceIds).orElse(Set.of());
            if (!logs.equals(sentLogs)) {
                heartbeat.setSavedLogs(ServiceIds.newBuilder().addAllIds(logs));
                sentLogs = logs;
            }
            return Optional.of(heartbeat.build());
        }
    }
}
