package dev.mure.manager.operations.service;

import dev.mure.manager.operations.SentFields;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.PreviousSpec;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.Optional;

/** Builds the record from which Docker's API renders a service's {@code PreviousSpec}. */
final class PreviousSpecs {

    private PreviousSpecs() {}

    /** Records the spec of a service that is about to change, and the revision that will then be current. */
    static PreviousSpec.Builder of(ClusterState state, Service service, long nextRevision) {
        Optional<Revision> revision = state.currentRevision(service);
        TaskSpec none = TaskSpec.getDefaultInstance();
        return PreviousSpec.newBuilder()
                .setSpec(StoredSpec.of(service)
                        .setTask(TaskPolicies.withPolicies(none, revision.map(Revision::getTask).orElse(none))))
                .setRevision(service.getRevision())
                .addAllSentFields(SentFields.of(service, revision).fields())
                .setNextRevision(nextRevision);
    }
}
