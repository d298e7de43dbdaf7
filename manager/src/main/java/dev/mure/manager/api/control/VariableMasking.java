package dev.mure.manager.api.control;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.docker.SpecJson;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.NestedLists;
import dev.mure.spec.Variables;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.SentField;
import dev.mure.v1.UpdateServiceRequest;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the values of variables from read-only operators, in every method of the Control API. HTTP, Docker's API and
 * the web UI read through those methods. The variables are found by the schema, so a new response is covered too.
 */
final class VariableMasking implements ServerInterceptor {

    private static final NestedLists<SentField> SENT_FIELDS =
            new NestedLists<>(SentField.class, field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                    && field.getMessageType().equals(SentField.getDescriptor()));

    private final Supplier<ClusterState> state;

    VariableMasking(Supplier<ClusterState> state) {
        this.state = state;
    }

    @Override
    @SuppressWarnings("unchecked") // Both functions return a message of the type that they got.
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (Caller.current().kind() != Caller.Kind.READER) {
            return next.startCall(call, headers);
        }
        ServerCall<Q, R> masking = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R response) {
                super.sendMessage((R) mask((Message) response));
            }
        };
        return new SimpleForwardingServerCallListener<>(next.startCall(masking, headers)) {
            @Override
            public void onMessage(Q request) {
                super.onMessage((Q) restrict((Message) request));
            }
        };
    }

    private Message restrict(Message request) {
        Message.Builder restricted = request.toBuilder();
        Optional.ofNullable(request.getDescriptorForType().findFieldByName("show_values"))
                .ifPresent(restricted::clearField);
        if (restricted instanceof PlanUpdateRequest.Builder plan) {
            plan.setUpdate(withStoredValues(plan.getUpdate()));
        }
        return restricted.build();
    }

    /**
     * A client plans an update by sending back the spec that it has read, so a placeholder stands for the stored value.
     * Any other value is altered, or a plan without a difference would confirm a guess.
     */
    private UpdateServiceRequest withStoredValues(UpdateServiceRequest update) {
        Map<String, Deque<String>> stored = storedVariables(update.getService())
                .collect(Collectors.groupingBy(Variables::hide, Collectors.toCollection(ArrayDeque::new)));
        return Variables.ALL.map(update, variable -> Variables.isHidden(variable)
                ? Optional.ofNullable(stored.get(variable)).map(Deque::poll).orElse(variable)
                : variable + ' ');
    }

    private Stream<String> storedVariables(String service) {
        ClusterState current = state.get();
        try {
            return Variables.ALL.in(new ServiceViews(current).spec(ObjectLookup.service(current, service)));
        } catch (RejectedException unknownService) {
            return Stream.empty(); // The handler reports that.
        }
    }

    private static Message mask(Message response) {
        Message masked = SENT_FIELDS.map(Variables.hideAll(response),
                sent -> SpecJson.mayHoldVariables(sent)
                        ? sent.toBuilder().clearJson().clearStoredHash().build()
                        : sent);
        if (masked instanceof ExportStackResponse export && !export.equals(response)) {
            return export.toBuilder().addWarnings("the values of variables are hidden from read-only operators: replace"
                    + " each " + Variables.PLACEHOLDER + " before you deploy this file").build();
        }
        return masked;
    }
}
