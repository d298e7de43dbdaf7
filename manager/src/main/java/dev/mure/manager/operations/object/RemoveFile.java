package dev.mure.manager.operations.object;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RemoveFileResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Removes a secret or config with all its versions; a rollback cannot restore them. Rejected while a service's spec
 * refers to it, or a task that an update has not replaced yet, because such a task may have to restart.
 */
public record RemoveFile(RemoveFileRequest request) implements Decision<RemoveFileResponse> {

    @Override
    public DecisionResult<RemoveFileResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        KindCase kind = FileKinds.of(request.getKind());
        NamedObject file = ObjectLookup.newest(pending, kind, request.getFile());
        List<String> users = pending.services()
                .stream()
                .filter(service -> !service.getRemoved() && uses(pending, service, kind, file.getName()))
                .map(Service::getName)
                .sorted()
                .toList();
        if (!users.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    FileReference.kindName(kind) + " '" + file.getName()
                            + "' is in use by the following service" + (users.size() == 1 ? "" : "s") + ": "
                            + String.join(", ", users));
        }
        List<String> volumes =
                kind == KindCase.SECRET ? BackupRecords.volumesUsingSecret(pending, file.getName()) : List.of();
        if (!volumes.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "secret '" + file.getName()
                    + "' is in use by the backups of the following volume" + (volumes.size() == 1 ? "" : "s") + ": "
                    + String.join(", ", volumes));
        }
        List<Mutation> mutations = pending.objects(kind)
                .stream()
                .filter(version -> version.getName().equalsIgnoreCase(file.getName()))
                .map(version -> Mutation.newBuilder().setRemoveObject(version.getId()).build())
                .toList();
        return new DecisionResult<>(mutations, Optional.empty(),
                RemoveFileResponse.newBuilder().setId(file.getId()).setIndex(pending.index() + 1).build());
    }

    private static boolean uses(ClusterState state, Service service, KindCase kind, String name) {
        if (kind == KindCase.SECRET && service.getEndpoint().getDomainsList().stream()
                .anyMatch(domain -> ServiceDomain.usesSecret(domain, name))) {
            return true;
        }
        return Stream.concat(Stream.of(service.getRevision()),
                state.tasksOfService(service.getId()).stream().filter(TaskStates::isDesired).map(Task::getRevision))
                .distinct()
                .flatMap(number -> state.revision(service.getId(), number).stream())
                .map(Revision::getTask)
                .flatMap(FileReference::in)
                .anyMatch(reference -> reference.refersTo(kind, name));
    }
}
