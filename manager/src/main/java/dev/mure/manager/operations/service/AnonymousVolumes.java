package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.ImageVolumes;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the paths at which tasks get an anonymous volume, which outlasts a task at best on its node
 * ({@link VolumeTakeovers}). A request is refused if it newly leaves an image's data there; any other such path causes a warning.
 */
public final class AnonymousVolumes {

    /** The syntax in which a message suggests adding a mount. */
    private enum Syntax {
        CREATE, UPDATE, COMPOSE_FILE
    }

    private static final String RISK = "every new task starts with an empty anonymous volume there, which is deleted"
            + " with the task. ";

    private static final String RISK_OF_ONE_REPLICA = "its data is in an anonymous volume, which is lost when the task"
            + " changes nodes or the service is scaled to 0, and may be when the image changes. ";

    private final ServiceSpec spec;
    private final Syntax syntax;

    private AnonymousVolumes(ServiceSpec spec, Syntax syntax) {
        this.spec = spec;
        this.syntax = StackLabel.stackOf(spec.getLabelsList()).isPresent() ? Syntax.COMPOSE_FILE : syntax;
    }

    /** Returns the warnings for a new service, one line per path. */
    public static List<String> onCreate(ServiceSpec spec, ImageDetails image) {
        return new AnonymousVolumes(spec, Syntax.CREATE).warnings(image);
    }

    /** Returns the warnings for an updated service, one line per path. */
    public static List<String> onUpdate(ServiceSpec spec, ImageDetails image) {
        return new AnonymousVolumes(spec, Syntax.UPDATE).warnings(image);
    }

    /** Extends a client's creation or update of a service. Rollbacks and imports use those decisions unchecked. */
    public static <R> Decision<R> extend(Decision<R> decision, String serviceName) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            if (result.mutations().stream()
                    .anyMatch(mutation -> mutation.getPutRevision().getImageDetails().getVolumesCount() > 0)) {
                requireNoNewLoss(pending, NextState.of(pending, result.mutations(), nowMillis), serviceName);
            }
            return result;
        };
    }

    /** Rejects a change after which a service loses data at a path where it did not before. */
    public static void requireNoNewLoss(ClusterState before, ClusterState after, String serviceName)
            throws RejectedException {
        Optional<Service> service = after.serviceByName(serviceName);
        Revision next = service.flatMap(after::currentRevision).orElse(null);
        Optional<Revision> current = before.serviceByName(serviceName).flatMap(before::currentRevision);
        if (next == null || current.filter(revision -> isRestart(revision.getTask(), next.getTask())).isPresent()) {
            return;
        }
        boolean job = service.get().hasJob();
        ImageVolumes volumes = new ImageVolumes(next.getTask().getContainer(), next.getImageDetails());
        List<String> paths = new ArrayList<>(volumes.losingData(job));
        current.ifPresent(revision -> paths.removeAll(
                new ImageVolumes(revision.getTask().getContainer(), detailsOf(revision, next)).losingData(job)));
        if (!paths.isEmpty()) {
            AnonymousVolumes advisor = new AnonymousVolumes(new ServiceViews(after).spec(service.get()),
                    current.isPresent() ? Syntax.UPDATE : Syntax.CREATE);
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    advisor.describeUnmounted(volumes, paths.getFirst()) + ". To discard the data on purpose, "
                            + advisor.discardInstruction(paths.getFirst()));
        }
    }

    private static boolean isRestart(TaskSpec before, TaskSpec after) {
        return before.getForceUpdate() != after.getForceUpdate()
                && before.toBuilder().setForceUpdate(after.getForceUpdate()).build().equals(after);
    }

    /** The image of the current revision may never have been inspected, and then has had the same paths all along. */
    private static ImageDetails detailsOf(Revision current, Revision next) {
        boolean sameImage = current.hasImageDetails()
                ? ResolvedImage.hasSameImage(current, next.getTask(), next.getImageDigest())
                : ImageName.parse(current.getTask().getContainer().getImage())
                        .hasSameRepository(ImageName.parse(next.getTask().getContainer().getImage()));
        return sameImage ? next.getImageDetails() : current.getImageDetails();
    }

    private List<String> warnings(ImageDetails image) {
        List<String> warnings = new ArrayList<>();
        for (Mount mount : spec.getTask().getContainer().getMountsList()) {
            if (isAnonymous(mount)) {
                String path = ImageVolumes.target(mount);
                warnings.add("the volume at " + path + " has no name: " + RISK + advice(path));
            }
        }
        ImageVolumes volumes = new ImageVolumes(spec.getTask().getContainer(), image);
        volumes.unmounted().forEach(path -> warnings.add(describeUnmounted(volumes, path)));
        return warnings;
    }

    private static boolean isAnonymous(Mount mount) {
        return mount.getType() != Mount.Type.BIND && mount.getType() != Mount.Type.TMPFS && mount.getSource().isEmpty();
    }

    private String describeUnmounted(ImageVolumes volumes, String path) {
        boolean takenOver =
                VolumeTakeovers.applyTo(StoredSpec.copyInto(Service.newBuilder(), SpecDefaults.complete(spec)).build());
        return "the image declares VOLUME " + path + ", and nothing is mounted at that path: "
                + (takenOver ? RISK_OF_ONE_REPLICA : RISK)
                + volumes.misplacedMount(path)
                        .map(mount -> mount.getSource() + " is mounted at " + ImageVolumes.target(mount)
                                + ": did you mean " + path + "? Otherwise, " + mountInstruction(path))
                        .orElseGet(() -> advice(path));
    }

    private String advice(String path) {
        return "To keep the data, " + mountInstruction(path);
    }

    private String discardInstruction(String path) {
        return syntax == Syntax.COMPOSE_FILE
                ? "add \"" + path + "\" to the service's volumes"
                : useFlag("type=volume,target=" + path);
    }

    private String mountInstruction(String path) {
        // A stack prefixes the names of its volumes with its own name.
        String prefix =
                StackLabel.stackOf(spec.getLabelsList()).map(stack -> stack + '_').filter(spec.getName()::startsWith)
                        .orElse("");
        String name = spec.getName().substring(prefix.length()) + '-'
                + path.substring(path.lastIndexOf('/') + 1).replaceAll("[^\\w.-]", "-");
        boolean multipleReplicas = spec.getReplicated().getReplicas() > 1;
        return switch (syntax) {
            case COMPOSE_FILE -> "add \"" + name + ':' + path + "\" to the service's volumes and declare " + name
                    + " under the top-level volumes"
                    + (multipleReplicas ? ", with name: \"" + prefix + name + "-{{.Task.Slot}}\"" : "");
            case CREATE, UPDATE -> useFlag(
                    "type=volume,source=" + name + (multipleReplicas ? "-{{.Task.Slot}}" : "") + ",target=" + path);
        };
    }

    private String useFlag(String mount) {
        return "use " + (syntax == Syntax.CREATE ? "--mount " : "--mount-add ") + ShellQuoting.quote(mount);
    }
}
