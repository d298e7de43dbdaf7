package dev.mure.manager.planning.service;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Compares a service's tasks with the spec that they should run now. A task is up to date if it runs the current
 * revision, a revision with an equal TaskSpec and image, or a revision that differs only in placement while its node
 * meets the current placement; otherwise it is outdated. A task without a node still has to be placed, so for it the
 * placement counts. Specs are compared once per revision, placements once per node.
 *
 * <p>A job's tasks belong to runs. Every revision starts a new run unless it names a run that it continues, and all
 * tasks of the current run are up to date. The revisions of a job with a schedule all continue one run, which its
 * scheduled runs subdivide; only the tasks of the newest scheduled run are up to date.
 */
public final class CurrentSpec {

    private enum Difference {
        NONE, PLACEMENT, OTHER
    }

    private final ClusterState state;
    private final Service service;
    private final Optional<Revision> current;
    private final Optional<TaskSpec> spec;
    private final SortedMap<Long, Difference> differenceByRevision = new TreeMap<>();
    private final SortedMap<String, Boolean> meetsPlacementByNode = new TreeMap<>();

    public CurrentSpec(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.current = state.currentRevision(service);
        this.spec = current.map(Revision::getTask);
    }

    public long revision() {
        return service.getRevision();
    }

    public boolean isUpToDate(Task task) {
        if (service.hasScheduleStatus()) {
            return isInCurrentRun(task);
        }
        return isInCurrentRun(task)
                || switch (differenceByRevision.computeIfAbsent(task.getRevision(), this::difference)) {
                    case NONE -> true;
                    case PLACEMENT -> isOnEligibleNode(task);
                    case OTHER -> false;
                };
    }

    /**
     * Returns what the node of a running task of this revision must meet for the task to stay there; empty if every
     * node does. That is the current placement if the revision differs only in it, and otherwise its own constraints.
     */
    public Optional<Predicate<Node>> nodeRequirementOf(long revision) {
        if (revision != service.getRevision()
                && differenceByRevision.computeIfAbsent(revision, this::difference) == Difference.PLACEMENT) {
            return Optional.of(currentPlacement());
        }
        return state.revision(service.getId(), revision).map(own -> own.getTask().getPlacement())
                .filter(placement -> placement.getConstraintsCount() > 0)
                .map(placement -> Constraints.of(placement)::isMetBy);
    }

    /** True if the task has the current revision or, in a job, an earlier revision of the same run. */
    public boolean isInCurrentRun(Task task) {
        if (service.hasScheduleStatus() && task.getScheduledRun() != scheduledRun()) {
            return false;
        }
        return task.getRevision() == service.getRevision()
                || (service.hasJob() && run(state, service.getId(), task.getRevision()) == run());
    }

    /** Returns the number of the job's newest scheduled run; 0 if there is none. */
    public long scheduledRun() {
        return scheduledRun(service.getScheduleStatus());
    }

    public static long scheduledRun(ScheduleStatus status) {
        return status.getRunsCount() == 0 ? 0 : status.getRunsList().getLast().getNumber();
    }

    /** Returns the number of the revision that started the job's current run. */
    public long run() {
        return current.map(CurrentSpec::run).orElse(service.getRevision());
    }

    /** Returns the number of the revision that started the run to which the given revision of a job belongs. */
    public static long run(ClusterState state, String serviceId, long revision) {
        return state.revision(serviceId, revision).map(CurrentSpec::run).orElse(revision);
    }

    private static long run(Revision revision) {
        return revision.getContinuesRun() == 0 ? revision.getNumber() : revision.getContinuesRun();
    }

    /**
     * True if a job would continue its run with this spec in place of the current one, provided that the image is the
     * same.
     */
    public boolean continuesRun(TaskSpec next) {
        return service.hasJob() && spec
                .filter(currentSpec -> !currentSpec.getPlacement().equals(next.getPlacement())
                        && equal(currentSpec.toBuilder().setPlacement(next.getPlacement()).build(),
                                next.toBuilder().setPlacement(next.getPlacement()).build()))
                .isPresent();
    }

    private Difference difference(long number) {
        Optional<Revision> revision = state.revision(service.getId(), number);
        if (spec.isEmpty() || revision.isEmpty() || !hasSameImage(revision.get(), current.orElseThrow())) {
            return Difference.OTHER;
        }
        Optional<TaskSpec> other = revision.map(Revision::getTask);
        if (equal(other.get(), spec.get())) {
            return Difference.NONE;
        }
        return equal(withoutNodeSelection(other.get()), withoutNodeSelection(spec.get()))
                ? Difference.PLACEMENT
                : Difference.OTHER;
    }

    /** True if the tasks of two revisions of a service are interchangeable. */
    public static boolean equal(Revision first, Revision other) {
        return hasSameImage(first, other) && equal(first.getTask(), other.getTask());
    }

    /** True if two revisions differ only by a restart, and not also by an image that was pushed again. */
    public static boolean differByRestart(Revision first, Revision other) {
        long restarts = other.getTask().getForceUpdate();
        boolean sameDigest = first.getImageDigest().isEmpty() || other.getImageDigest().isEmpty()
                || first.getImageDigest().equals(other.getImageDigest());
        return first.getTask().getForceUpdate() != restarts && sameDigest
                && equal(first.getTask().toBuilder().setForceUpdate(restarts).build(), other.getTask());
    }

    /**
     * Unless the tag is known to have moved, equal image names mean the same image, whichever digest each engine
     * resolved.
     */
    private static boolean hasSameImage(Revision first, Revision other) {
        Revision newer = first.getNumber() > other.getNumber() ? first : other;
        return !newer.getTagMoved() || first.getImageDigest().equals(other.getImageDigest());
    }

    /**
     * True if a new revision differs from one of the older revisions only in its image digest, ignoring node selection.
     */
    public static boolean hasTagMoved(Collection<Revision> older, TaskSpec task, String digest) {
        return !digest.isEmpty() && older.stream()
                .anyMatch(revision -> !revision.getImageDigest().equals(digest)
                        && equal(withoutNodeSelection(revision.getTask()), withoutNodeSelection(task)));
    }

    /** True if changing from one spec to the other replaces every task, regardless of its node. */
    public static boolean replacesAllTasks(TaskSpec before, TaskSpec after) {
        return !equal(withoutNodeSelection(before), withoutNodeSelection(after));
    }

    /** Compares specs, allowing for the several names of one image. */
    private static boolean equal(TaskSpec first, TaskSpec other) {
        return first.equals(other)
                || (ImageName.isSameImage(first.getContainer().getImage(), other.getContainer().getImage())
                        && withImageOf(first, other).equals(other));
    }

    /** Returns the spec with the other spec's spelling of the image. */
    private static TaskSpec withImageOf(TaskSpec spec, TaskSpec other) {
        TaskSpec.Builder changed = spec.toBuilder();
        changed.getContainerBuilder().setImage(other.getContainer().getImage());
        return changed.build();
    }

    /**
     * Clears the placement fields that apply to a single node. Spread preferences and the per-node limit stay, because
     * they concern all tasks together: changing them reschedules all tasks, as in Docker.
     */
    private static TaskSpec withoutNodeSelection(TaskSpec spec) {
        Placement shared = spec.getPlacement().toBuilder().clearConstraints().clearPlatforms().clearVolumesElsewhere()
                .build();
        return spec.toBuilder().setPlacement(shared).build();
    }

    /** True if the task's node meets the current constraints and platforms. */
    public boolean isOnEligibleNode(Task task) {
        return meetsPlacementByNode.computeIfAbsent(task.getNodeId(), this::meetsPlacement);
    }

    private boolean meetsPlacement(String nodeId) {
        return current.isPresent() && state.node(nodeId).filter(currentPlacement()).isPresent();
    }

    private Predicate<Node> currentPlacement() {
        Constraints constraints = Constraints.of(spec.orElseThrow().getPlacement());
        Platforms platforms = Platforms.of(current.orElseThrow());
        return node -> constraints.isMetBy(node) && platforms.isMetBy(node);
    }
}
