package dev.mure.manager.planning.rollback;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/** Finds the secrets and configs whose current content was rolled back, and which the next deployment would get. */
public final class RolledBackContent {

    private RolledBackContent() {}

    /** Returns the references of a spec that get content which any service has rolled back. */
    public static List<FileReference> in(ClusterState state, TaskSpec task) {
        return FileReference.in(task).distinct()
                .filter(file -> currentVersion(state, file)
                        .filter(version -> file.id().isEmpty() || file.id().equals(version.id())).isPresent())
                .filter(file -> state.services().stream().anyMatch(service -> wasRolledBackBy(state, service, file)))
                .toList();
    }

    /** True from the service's rollback of the current content until that is replaced, or works in the service. */
    public static boolean wasRolledBackBy(ClusterState state, Service service, FileReference file) {
        Revision current = state.currentRevision(service).orElse(Revision.getDefaultInstance());
        Optional<FileReference> used = file.versionIn(current.getTask());
        Optional<FileReference> newest = used.flatMap(found -> currentVersion(state, found));
        if (newest.isEmpty() || service.hasJob() || service.getRemoved()) {
            return false;
        }
        List<Revision> withContent = state.revisionsOf(service.getId()).stream()
                .filter(revision -> file.versionIn(revision.getTask()).equals(newest)).toList();
        boolean rejected = withContent.stream()
                .anyMatch(revision -> revision.getRejected() && revision.getNumber() != current.getNumber());
        if (used.equals(newest)) {
            return rejected && Rotations.cameWithDeployment(current, newest.get())
                    && withContent.stream().noneMatch(revision -> revision.getStable() && !revision.getRejected());
        }
        NamedObject version = newest.get().in(state).orElseThrow();
        // A rollback across several deployments rejects only the last revision.
        boolean skipped = !withContent.isEmpty() && used.flatMap(found -> found.in(state))
                .filter(older -> older.getMeta().getCreatedVersion() < version.getMeta().getCreatedVersion())
                .isPresent();
        // The rejected revision may have been pruned. Content without a stack is rolled out to all services at once.
        return rejected || skipped || StackLabel.stackOf(version.getLabelsList()).isEmpty();
    }

    /** Returns empty if the content has never changed. */
    private static Optional<FileReference> currentVersion(ClusterState state, FileReference file) {
        return state.objectNamed(file.kind(), file.name())
                .filter(version -> version.getSecret().hasFirstCreatedAt() || version.getConfig().hasFirstCreatedAt())
                .map(version -> new FileReference(file.kind(), version.getId(), version.getName()));
    }
}
