package dev.mure.manager.simulator;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Models the directory of a service with at most one replica, which each node lacks, or has empty, stale or current.
 * Checks that a task goes to the current copy whenever its node accepts tasks, that it otherwise waits as its target
 * demands, and that events report exactly the starts on any other copy.
 * A task writes from its reported start until it is asked to stop.
 */
final class SimulatedDirectory {

    private final String service;
    private final String target;
    private final Map<String, PathCopy> copies = new TreeMap<>();
    private final List<String> expectedEvents = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private final List<String> createdTasks = new ArrayList<>();
    /** An index into {@link #createdTasks}. */
    private int lastWriter;
    private long writes;
    /** The node with the last write; empty while there is no data. */
    private String currentNode = "";
    private boolean used;

    SimulatedDirectory(Simulation simulation, String service, String target) {
        this.service = service;
        this.target = target;
        List<SimulatedAgent> agents = new ArrayList<>(simulation.agents());
        Collections.shuffle(agents, simulation.random());
        for (SimulatedAgent agent : agents) {
            // The first node has the path, so that the service can run.
            switch (simulation.random().nextInt(copies.isEmpty() ? 2 : 3)) {
                case 0 -> write(agent.nodeId());
                case 1 -> copies.put(agent.nodeId(), copy(agent.nodeId(), PathCopy.Kind.EMPTY).build());
                default -> {
                    copies.put(agent.nodeId(), copy(agent.nodeId(), PathCopy.Kind.MISSING).build());
                    agent.removePath(path());
                }
            }
        }
    }

    String service() {
        return service;
    }

    String target() {
        return target;
    }

    String path() {
        return "/srv/" + service;
    }

    boolean isCurrentOn(String nodeId) {
        return currentNode.equals(nodeId);
    }

    PathCopy copyOn(String nodeId) {
        return Objects.requireNonNull(copies.get(nodeId));
    }

    private PathCopy.Builder copy(String nodeId, PathCopy.Kind kind) {
        return PathCopy.newBuilder().setPath(path()).setNodeId(nodeId).setKind(kind);
    }

    private void write(String nodeId) {
        copies.put(nodeId, copy(nodeId, PathCopy.Kind.CONTENT).setChangedAt(Timestamps.fromSeconds(++writes)).build());
        currentNode = nodeId;
    }

    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        List<Task> tasks = after.tasksOfSlot(service, 1);
        tasks.stream().map(Task::getId).filter(id -> before.task(id).isEmpty()).forEach(createdTasks::add);
        Optional<Task> writer = tasks.reversed().stream()
                .filter(task -> TaskStates.isDesired(task) && task.getStatus().getContainer().getStarted())
                .findFirst();
        if (writer.isPresent()) {
            String node = writer.get().getNodeId();
            int position = createdTasks.indexOf(writer.get().getId());
            if (!currentNode.isEmpty() && !currentNode.equals(node)) {
                String action = position < lastWriter ? "fell back to its old task" : "started";
                expectedEvents.add(service + ".1 " + action + " on " + node + ", but " + path() + " on " + currentNode
                        + " did not move with it");
            }
            write(node);
            lastWriter = position;
            used = true;
        }
        boolean available = ObservedTasks.acceptsTasks(after, currentNode);
        for (Task task : tasks) {
            boolean assigned =
                    !task.getNodeId().isEmpty() && before.task(task.getId()).map(Task::getNodeId).orElse("").isEmpty();
            // The very first task may have written before it reports its start.
            boolean followsFirstTask = !used && before.tasksOfSlot(service, 1).stream()
                    .anyMatch(other -> other.getNodeId().equals(task.getNodeId()));
            if (assigned && available && !followsFirstTask) {
                Invariant.TASK_FOLLOWS_DIRECTORY.check(task.getNodeId().equals(currentNode),
                        "a task is placed away from its data", task, currentNode);
            }
            if (assigned && used && !available && !target.equals("/cache")) {
                Invariant.NO_EMPTY_DIRECTORY.check(
                        !target.equals("/data") && copyOn(task.getNodeId()).getKind() == PathCopy.Kind.CONTENT,
                        "a task leaves its directory", task, currentNode);
            }
        }
        transaction.getEventsList().stream().flatMap(event -> event.getAttributesList().stream()).map(Label::getValue)
                .filter(text -> text.contains(path())).forEach(events::add);
    }

    /** Checks the events and the note, once the leader has nothing left to do. */
    void checkNotices(ClusterState state) {
        if (!events.isEmpty() || !expectedEvents.isEmpty()) {
            Invariant.DEPARTURE_REPORTED.check(events.equals(expectedEvents), "the events differ from the departures",
                    events, expectedEvents);
        }
        List<String> notes = new Explanations(state, state.clockMillis(), ManagerObservations.HEALTHY)
                .of(state.service(service).orElseThrow()).stream().map(Explanation::getSummary)
                .filter(summary -> summary.contains(path())).toList();
        // A second departure may have undone the first.
        if (events.size() == 1 || (events.isEmpty() && !notes.isEmpty())) {
            Invariant.DEPARTURE_REPORTED.check(notes.equals(events), "the notes differ from the events", notes, events);
        }
    }
}
