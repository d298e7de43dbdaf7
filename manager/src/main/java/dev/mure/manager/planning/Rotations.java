package dev.mure.manager.planning;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells the content of secrets and configs that was rotated from the content that belongs to a release. A rotation is
 * any new version that the deployment of a service's own stack did not create. A rollback returns to an earlier
 * release, but keeps rotated content: a database accepts only the new password, whichever build connects.
 */
public final class Rotations {

    private Rotations() {}

    /**
     * Returns an earlier revision's task spec with the rotated content that the service has now. Returns it unchanged
     * if only that combination has failed, and nothing has worked with the content.
     */
    public static TaskSpec keep(ClusterState state, Service service, Revision earlier) {
        TaskSpec current = state.currentRevision(service).filter(revision -> !hasDoubtfulContent(state, revision))
                .map(Revision::getTask).orElse(TaskSpec.getDefaultInstance());
        TaskSpec kept = withRotatedContent(state, service, earlier.getTask(), current);
        if (kept.equals(earlier.getTask())) {
            return kept;
        }
        Set<FileReference> rotated = new HashSet<>(FileReference.in(kept).toList());
        FileReference.in(earlier.getTask()).forEach(rotated::remove);
        Collection<Revision> revisions = state.revisionsOf(service.getId());
        List<Revision> withRotated = revisions.stream()
                .filter(other -> FileReference.in(other.getTask()).toList().containsAll(rotated)).toList();
        if (withRotated.stream().anyMatch(Rotations::hasWorked)
                || revisions.stream().anyMatch(other -> isSame(other, earlier) && hasOnlyFailed(other))) {
            return kept;
        }
        Revision combination = earlier.toBuilder().setTask(kept).build();
        for (Revision other : withRotated) {
            if (!isSame(other, combination)) {
                continue;
            }
            boolean undone =
                    wasRotationUndone(state, service, other) && !wasRotatedAgain(state, service, other, withRotated);
            if (undone || !other.getFailedRequests().isEmpty()) {
                return earlier.getTask();
            }
        }
        return kept;
    }

    private static boolean hasWorked(Revision revision) {
        return revision.getServedWell()
                || (revision.getStable() && !revision.getRejected() && revision.getFailedRequests().isEmpty());
    }

    private static boolean hasOnlyFailed(Revision revision) {
        return !revision.getServedWell() && !revision.getFailedRequests().isEmpty();
    }

    /** True if a later revision got the content by another rotation, rather than with a new release. */
    private static boolean wasRotatedAgain(ClusterState state, Service service, Revision undone,
            List<Revision> withContent) {
        for (Revision later : withContent) {
            for (Revision before : state.revisionsOf(service.getId())) {
                if (later.getNumber() > undone.getNumber() && before.getNumber() < later.getNumber()
                        && !withContent.contains(before) && isSameRelease(state, service, before, later)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** A rollback to another release also rejects a revision, but says nothing against its content. */
    private static boolean wasRotationUndone(ClusterState state, Service service, Revision revision) {
        return revision.getRejected() && state.revisionsOf(service.getId()).stream()
                .anyMatch(restored -> restored.getRestoredAfter() >= revision.getNumber()
                        && !isSame(restored, revision) && isSameRelease(state, service, restored, revision));
    }

    /** True if the revision fails with old content with which nothing has served well, so that the newest is better. */
    private static boolean hasDoubtfulContent(ClusterState state, Revision revision) {
        List<FileReference> old = outdated(state, revision.getTask());
        return !old.isEmpty() && !revision.getFailedRequests().isEmpty()
                && state.revisionsOf(revision.getServiceId()).stream().noneMatch(
                        other -> other.getServedWell() && FileReference.in(other.getTask()).toList().containsAll(old));
    }

    /** Returns the version with the rotated content; the service may have to be created again. */
    public static ServiceVersion keep(ClusterState state, ServiceVersion earlier) {
        ServiceSpec spec = earlier.getSpec();
        Service service = state.serviceByName(spec.getName())
                .orElseGet(() -> Service.newBuilder().addAllLabels(spec.getLabelsList()).build());
        TaskSpec kept = keep(state, service,
                Revision.newBuilder().setTask(spec.getTask()).setImageDigest(earlier.getImageDigest()).build());
        return kept.equals(spec.getTask())
                ? earlier
                : earlier.toBuilder().setSpec(spec.toBuilder().setTask(kept)).build();
    }

    /** True if two revisions of the service differ at most in rotated content. */
    public static boolean isSameRelease(ClusterState state, Service service, Revision first, Revision second) {
        return isSame(withNewestContent(state, service, first), withNewestContent(state, service, second));
    }

    /** Returns the secrets and configs of which the spec has a version that is no longer the current one. */
    public static List<FileReference> outdated(ClusterState state, TaskSpec task) {
        return FileReference.in(task).filter(file -> file.in(state).filter(NamedObject::getSuperseded).isPresent())
                .distinct().toList();
    }

    /** True if a version has replaced an older one by a rotation, as seen by the given stack's services. */
    public static boolean isRotation(NamedObject older, NamedObject newer, Optional<String> stack) {
        FileVersion before = older.hasSecret() ? older.getSecret() : older.getConfig();
        FileVersion after = newer.hasSecret() ? newer.getSecret() : newer.getConfig();
        if (!before.getTemplateDriver().equals(after.getTemplateDriver())) {
            return false;
        }
        // Older releases do not count updates, so the count decides only where a deployment could be the cause.
        boolean owned = stack.isPresent() && StackLabel.belongsTo(newer.getLabelsList(), stack.get());
        return owned
                ? after.getUpdateCount() > before.getUpdateCount()
                : newer.getMeta().getCreatedVersion() > older.getMeta().getCreatedVersion();
    }

    private static Revision withNewestContent(ClusterState state, Service service, Revision revision) {
        return revision.toBuilder()
                .setTask(withRotatedContent(state, service, revision.getTask(), TaskSpec.getDefaultInstance())).build();
    }

    /** @param current supplies the versions; for a secret or config that it lacks, the current version applies */
    private static TaskSpec withRotatedContent(ClusterState state, Service service, TaskSpec earlier,
            TaskSpec current) {
        TaskSpec result = earlier;
        for (FileReference old : FileReference.in(earlier).toList()) {
            Optional<NamedObject> older = old.in(state);
            Optional<NamedObject> newer = FileReference.in(current)
                    .filter(file -> file.refersTo(old.kind(), old.name())).findFirst().flatMap(file -> file.in(state))
                    .or(() -> state.objectNamed(old.kind(), old.name()));
            if (newer.isPresent() && (older.isEmpty()
                    || isRotation(older.get(), newer.get(), StackLabel.stackOf(service.getLabelsList())))) {
                result = new FileReference(old.kind(), newer.get().getId(), old.name()).applyTo(result);
            }
        }
        return result;
    }

    /** Compares the digests in any case: the mark of a moved tag is relative to revisions with the same content. */
    private static boolean isSame(Revision first, Revision second) {
        boolean sameDigest = first.getImageDigest().isEmpty() || second.getImageDigest().isEmpty()
                || first.getImageDigest().equals(second.getImageDigest());
        return sameDigest && CurrentSpec.equal(first, second);
    }
}
