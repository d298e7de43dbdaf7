package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.Constraints;
import dev.mure.spec.Platforms;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a service's tasks should run now. A task is clean when it runs the current revision, one with an equal TaskSpec and image, or one that
 * differs in nothing but the placement while its node meets the current one; else dirty. A task without a node
 * is still to be placed, so there the placement counts. Specs are compared once per revision,
 * placements once per node.
 *
 * <p>A job's tasks belong to runs. Every revision begins a run unless it names one that it continues, and all tasks of the current run
 * are clean.
 */
public final class CurrentSpec {

    private enum Difference {
        NONE, PLACEMENT, ANYTHING
    }

    private final ClusterState state;
    private final Service service;
    private final Optional<Revision> current;
    private final Optional<TaskSpec> spec;
    private final SortedMap<Long, Difference> differenceByRevision = new TreeMap<>();
    private final SortedMap<String, Boolean> meetsByNode = new TreeMap<>();

    public CurrentSpec(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.current = state.currentRevision(service);
        this.spec = current.map(Revision::getTask);
    }

    public long revision() {
        return service.getRevision();
    }

    public boolean clean(Task task) {
        return inRun(task)
                || switch (differenceByRevision.computeIfAbsent(task.getRevision(), this::difference)) {
                    case NONE -> true;
                    case PLACEMENT -> isWellPlaced(task);
                    case ANYTHING -> false;
                };
    }

    /** Whether the task is of the current revision or, in a job, of an earlier one of the same run. */
    public boolean inRun(Task task) {
        return task.getRevision() == service.getRevision()
                || (service.hasJob() && run(state, service.getId(), task.getRevision()) == run());
    }

    /** The number of the revision that began the job's current run. */
    public long run() {
        return current.map(CurrentSpec::run).orElse(service.getRevision());
    }

    /** The number of the revision that began the run which a job's revision belongs to. */
    public static long run(ClusterState state, String serviceId, long revision) {
        return state.revision(serviceId, revision).map(CurrentSpec::run).orElse(revision);
    }

    private static long run(Revision revision) {
        return revision.getContinuesRun() == 0 ? revision.getNumber() : revision.getContinuesRun();
    }

    /** Whether a job with this spec in place of the current one would go on with its run, provided that the image is the same. */
    public boolean continuesRun(TaskSpec next) {
        return service.hasJob() && spec
                .filter(present -> !present.getPlacement().equals(next.getPlacement())
                        && equal(present.toBuilder().setPlacement(next.getPlacement()).build(),
                                next.toBuilder().setPlacement(next.getPlacement()).build()))
                .isPresent();
    }

    private Difference difference(long number) {
        Optional<Revision> revision = state.revision(service.getId(), number);
        if (spec.isEmpty() || revision.isEmpty() || !sameImage(revision.get(), current.orElseThrow())) {
            return Difference.ANYTHING;
        }
        Optional<TaskSpec> other = revision.map(Revision::getTask);
        if (equal(other.get(), spec.get())) {
            return Difference.NONE;
        }
        return equal(anywhere(other.get()), anywhere(spec.get())) ? Difference.PLACEMENT : Difference.ANYTHING;
    }

    /** Whether tasks of the two revisions of a service are interchangeable. */
    public static boolean equal(Revision some, Revision other) {
        return sameImage(some, other) && equal(some.getTask(), other.getTask());
    }

    /** Where it is not known that a tag has moved, equal names mean one image, whatever each engine made of them. */
    private static boolean sameImage(Revision some, Revision other) {
        Revision newer = some.getNumber() > other.getNumber() ? some : other;
        return !newer.getTagMoved() || some.getImageDigest().equals(other.getImageDigest());
    }

    /** Whether a new revision is told from one of the older ones by nothing but its image, wherever the two may run. */
    public static boolean tagMoved(Collection<Revision> older, TaskSpec task, String digest) {
        return !digest.isEmpty() && older.stream()
                .anyMatch(revision -> !revision.getImageDigest().equals(digest)
                        && equal(anywhere(revision.getTask()), anywhere(task)));
    }

    /** Whether going from one spec to the other replaces every task, wherever it runs. */
    public static boolean replacesAllTasks(TaskSpec before, TaskSpec after) {
        return !equal(anywhere(before), anywhere(after));
    }

    /** One image has several names. */
    private static boolean equal(TaskSpec some, TaskSpec other) {
        return some.equals(other) || (ImageName.same(some.getContainer().getImage(), other.getContainer().getImage())
                && withImageOf(some, other).equals(other));
    }

    /** The spec with the image as the other one writes it. */
    private static TaskSpec withImageOf(TaskSpec spec, TaskSpec other) {
        TaskSpec.Builder changed = spec.toBuilder();
        changed.getContainerBuilder().setImage(other.getContainer().getImage());
        return changed.build();
    }

    /** What tasks are spread over, and how many a node may have, is a matter of all of them: they are placed anew as with Docker. */
    private static TaskSpec anywhere(TaskSpec spec) {
        Placement shared = spec.getPlacement().toBuilder().clearConstraints().clearPlatforms().clearVolumesElsewhere()
                .build();
        return spec.toBuilder().setPlacement(shared).build();
    }

    private boolean isWellPlaced(Task task) {
        return meetsByNode.computeIfAbsent(task.getNodeId(), this::meetsPlacement);
    }

    private boolean meetsPlacement(String nodeId) {
        Optional<Node> node = state.node(nodeId);
        return spec.isPresent() && node.isPresent() && Constraints.met(spec.get().getPlacement(), node.get())
                && Platforms.of(current.orElseThrow()).metBy(node.get());
    }
}
