package dev.mure.manager.api.control;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.UnaryHandler;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;
import io.grpc.stub.ServerCalls;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/**
 * Binds the methods of the Control API to their handlers. A write is decided by the leader; a read is served from this
 * manager's local state. Behind {@link LeaderForwarding}, writes arrive here only if this manager is the leader.
 * Handlers block, and run on virtual threads.
 */
public final class ControlMethods {

    /** A group of related methods. */
    public interface Subject {
        void addTo(ControlMethods methods);
    }

    /**
     * Builds the decision for a write request. Runs outside the leader thread, so it can first gather any data that the
     * decision needs.
     */
    public interface Preparation<Q, R> {
        Decision<R> decision(Q request)
                throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
    }

    /** Builds the response to a read from a state. The state index and staleness fields are filled in afterwards. */
    public interface View<Q, R> {
        R of(Q request, ClusterState state) throws RejectedException, InterruptedException;
    }

    /** Builds one page of a list. */
    public interface Listing<Q, V extends Message> {
        ResultPage<V> of(Q request, ClusterState state) throws RejectedException, InterruptedException;
    }

    /** Computes a response without the standard read or write handling. */
    public interface Search<Q, R> {
        R find(Q request) throws RejectedException, NotLeadingException, OutcomeUnknownException, TimeoutException,
                StatusException, InterruptedException;
    }

    private final ServerServiceDefinition.Builder service =
            ServerServiceDefinition.builder(ControlGrpc.getServiceDescriptor());
    private final Decisions decisions;
    private final ClusterReads reads;

    private ControlMethods(Decisions decisions, ClusterReads reads) {
        this.decisions = decisions;
        this.reads = reads;
    }

    /**
     * Builds the complete service definition.
     *
     * @throws IllegalStateException if a method has no handler
     */
    public static ServerServiceDefinition of(Decisions decisions, ClusterReads reads, Subject... subjects) {
        ControlMethods methods = new ControlMethods(decisions, reads);
        for (Subject subject : subjects) {
            subject.addTo(methods);
        }
        return methods.service.build();
    }

    /** Binds a write. A retry with the same request id gets the original response. */
    public <Q extends Message, R extends Message> void write(MethodDescriptor<Q, R> method,
            Preparation<Q, R> preparation) {
        answer(method, request -> decisions.commit(
                new IdempotentRequest<>(method, request, preparation.decision(request)), LeaderForwarding.timeLeft()));
    }

    public <Q extends Message, R extends Message> void read(MethodDescriptor<Q, R> method, View<Q, R> view) {
        answer(method, request -> {
            Consistency wanted = consistency(request);
            try {
                ClusterState state = reads.read(wanted, LeaderForwarding.timeLeft());
                Freshness freshness = wanted == Consistency.CONSISTENCY_STALE
                        ? Freshness.stale(reads.leaderlessSince())
                        : Freshness.LINEARIZABLE;
                return freshness.on(view.of(request, state), state, reads.nowMillis());
            } catch (InterruptedException e) {
                throw Statuses.interrupted();
            }
        });
    }

    /** Binds a paginated read, whose response has the list as its first field and a {@code next_page_token}. */
    public <Q extends Message, R extends Message, V extends Message> void list(MethodDescriptor<Q, R> method,
            Listing<Q, V> listing) {
        R empty = prototype(method);
        Descriptor type = empty.getDescriptorForType();
        FieldDescriptor elements = type.findFieldByNumber(1);
        FieldDescriptor next = type.findFieldByName("next_page_token");
        read(method, (request, state) -> {
            ResultPage<V> page = listing.of(request, state);
            @SuppressWarnings("unchecked") // The builder builds a message of the response's own type.
            R answer = (R) empty.newBuilderForType().setField(elements, page.elements()).setField(next, page.next())
                    .build();
            return answer;
        });
    }

    private static <R> R prototype(MethodDescriptor<?, R> method) {
        return Objects.requireNonNull(
                ((MethodDescriptor.PrototypeMarshaller<R>) method.getResponseMarshaller()).getMessagePrototype());
    }

    public <Q extends Message, R extends Message> void answer(MethodDescriptor<Q, R> method, Search<Q, R> search) {
        add(method, ServerCalls.asyncUnaryCall((request, out) -> UnaryHandler.answer(out, () -> search.find(request))));
    }

    public <Q, R> void add(MethodDescriptor<Q, R> method, ServerCallHandler<Q, R> handler) {
        service.addMethod(method, handler);
    }

    /** Returns the requested consistency; linearizable for requests without that field. */
    private static Consistency consistency(Message request) {
        FieldDescriptor field = request.getDescriptorForType().findFieldByName("consistency");
        return field == null
                ? Consistency.CONSISTENCY_LINEARIZABLE
                : Objects.requireNonNullElse(
                        Consistency.forNumber(((EnumValueDescriptor) request.getField(field)).getNumber()),
                        Consistency.UNRECOGNIZED);
    }
}
