package dev.mure.manager.operations.service;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import java.util.Collection;
import java.util.List;

/** Adds mutations and warnings to the result of another decision. */
final class ExtendedResult {

    private ExtendedResult() {}

    /**
     * Returns the extended result.
     *
     * @param result its response has the field {@code index}; without a field {@code warnings}, these are dropped
     * @param mutations all mutations, including the result's own
     */
    @SuppressWarnings("unchecked") // The builder builds a message of the response's own type.
    static <R extends Message> DecisionResult<R> of(ClusterState pending, DecisionResult<R> result,
            List<Mutation> mutations, Collection<String> warnings) {
        Descriptor type = result.response().getDescriptorForType();
        Message.Builder response = result.response().toBuilder().setField(type.findFieldByName("index"),
                NextState.index(pending, mutations));
        FieldDescriptor field = type.findFieldByName("warnings");
        if (field != null) {
            warnings.forEach(warning -> response.addRepeatedField(field, warning));
        }
        return new DecisionResult<>(mutations, result.request(), (R) response.build());
    }
}
