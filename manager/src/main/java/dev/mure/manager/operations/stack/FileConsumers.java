package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.service.PinnedFiles;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import java.util.Comparator;
import java.util.List;

/** Finds the services in the whole cluster that use a secret or config that a deployment has replaced. */
final class FileConsumers {

    private final ClusterState state;
    private final List<NamedObject> current;

    /**
     * @param replacedIds the ids of any versions of the replaced secrets and configs
     */
    FileConsumers(ClusterState state, List<String> replacedIds) {
        this.state = state;
        this.current = replacedIds.stream()
                .flatMap(id -> state.object(id).stream())
                .flatMap(file -> state.objectNamed(file.getKindCase(), file.getName()).stream())
                .distinct()
                .toList();
    }

    /** True if a user has updated the secret or config since this version, which a rollback must then not restore. */
    static boolean wasRotated(ClusterState state, NamedObject version) {
        return state.objectNamed(version.getKindCase(), version.getName())
                .filter(current -> Rotations.isRotation(version, current, StackLabel.stackOf(version.getLabelsList())))
                .isPresent();
    }

    /** Returns the ids of the current versions. */
    List<String> currentIds() {
        return current.stream().map(NamedObject::getId).toList();
    }

    /** Returns the services that refer to a version other than the current one, ordered by name. */
    List<Service> outdatedServices() {
        return current.isEmpty()
                ? List.of()
                : state.services().stream()
                        .filter(service -> !service.getRemoved() && !service.hasOneOff())
                        .filter(service -> !outdatedFiles(service).isEmpty())
                        .sorted(Comparator.comparing(Service::getName))
                        .toList();
    }

    /** True if the service has a version that is newer than the current one, which a rollback has restored. */
    boolean hasWithdrawnFile(Service service) {
        for (FileReference used : outdatedFiles(service)) {
            NamedObject restored = state.objectNamed(used.kind(), used.name()).orElseThrow();
            if (used.in(state)
                    .filter(file -> file.getMeta().getCreatedVersion() > restored.getMeta().getCreatedVersion())
                    .isPresent()) {
                return true;
            }
        }
        return false;
    }

    List<FileReference> outdatedFiles(Service service) {
        return state.currentRevision(service).stream()
                .flatMap(revision -> FileReference.in(revision.getTask()))
                .filter(used -> current.stream().anyMatch(
                        file -> used.refersTo(file.getKindCase(), file.getName()) && !used.id().equals(file.getId())))
                .distinct()
                .toList();
    }

    /**
     * Updates a job to the current versions without running it again, because its owner decides when it runs and its
     * work cannot be rolled back.
     */
    void updateJob(TransactionBuilder transaction, Service job) throws RejectedException {
        ServiceSpec spec = withCurrentVersions(new ServiceViews(transaction.state()).spec(job));
        new ServiceChanges(transaction).rotate(job, ServiceVersion.newBuilder().setSpec(spec).build());
    }

    /** Returns the spec with the current versions. */
    ServiceSpec withCurrentVersions(ServiceSpec spec) {
        ServiceSpec result = spec;
        for (NamedObject file : current) {
            result = PinnedFiles.withVersion(result, file.getKindCase(), file.getName(), file.getId());
        }
        return result;
    }
}
