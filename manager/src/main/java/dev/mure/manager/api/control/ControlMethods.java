package dev.mure.manager.api.control;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.UnaryHandler;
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
import io.grpc.ServerInterceptors;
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
    public interface MethodGroup {
        void addTo(ControlMethods methods);
    }

    /**
     * Builds the decision for a write request. Runs outside the leader thread, so it can first gather any data that the
     * decision needs.
     */
    public interface WriteHandler<Q, R> {
        Decision<R> decision(Q request)
                throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
    }

    /** Builds the response to a read from a state. The state index and staleness fields are filled in afterwards. */
    public interface ReadHandler<Q, R> {
        R of(Q request, ClusterState state) throws RejectedException, InterruptedException;
    }

    /** Builds one page of a list. */
    public interface ListHandler<Q, V extends Message> {
        ResultPage<V> of(Q request, ClusterState state) throws RejectedException, InterruptedException;
    }

    /** Computes a response without the standard read or write handling. */
    public interface CustomHandler<Q, R> {
        R handle(Q request) throws RejectedException, NotLeadingException, OutcomeUnknownException, TimeoutException,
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
    public static ServerServiceDefinition of(Decisions decisions, ClusterReads reads, MethodGroup... groups) {
        ControlMethods methods = new ControlMethods(decisions, reads);
        for (MethodGroup group : groups) {
            group.addTo(methods);
        }
        return ServerInterceptors.intercept(methods.service.build(), new VariableMasking(reads::stale));
    }

    /** Binds a write. All attempts with the same request id have one outcome. */
    public <Q extends Message, R extends Message> void write(MethodDescriptor<Q, R> method,
            WriteHandler<Q, R> handler) {
        unary(method, request -> {
            Decision<R> decision = Decision.prepare(() -> handler.decision(request));
            return new IdempotentRequest<>(method, request).commit(decisions, decision, LeaderForwarding.timeLeft());
        });
    }

    /** Binds a read. For a deployer, the handler gets a state without the other stacks. */
    public <Q extends Message, R extends Message> void read(MethodDescriptor<Q, R> method, ReadHandler<Q, R> handler) {
        unary(method, request -> {
            Consistency requested = consistency(request);
            try {
                ClusterState state = reads.read(requested, LeaderForwarding.timeLeft());
                Freshness freshness = requested == Consistency.CONSISTENCY_STALE
                        ? Freshness.stale(reads.leaderlessSince())
                        : Freshness.LINEARIZABLE;
                return freshness.stamp(handler.of(request, Caller.current().visiblePart(state)), state,
                        reads.nowMillis());
            } catch (InterruptedException e) {
                throw Statuses.interrupted();
            }
        });
    }

    /** Binds a paginated read, whose response has the list as its first field and a {@code next_page_token}. */
    public <Q extends Message, R extends Message, V extends Message> void list(MethodDescriptor<Q, R> method,
            ListHandler<Q, V> handler) {
        BuildQueue queue = new BuildQueue();
        blockingList(method, (request, state) -> queue.inTurn(() -> handler.of(request, state)));
    }

    /** Like {@link #list}, for a handler that waits for another manager. Its requests do not take turns. */
    public <Q extends Message, R extends Message, V extends Message> void blockingList(MethodDescriptor<Q, R> method,
            ListHandler<Q, V> handler) {
        R responsePrototype = prototype(method);
        Descriptor type = responsePrototype.getDescriptorForType();
        FieldDescriptor elements = type.findFieldByNumber(1);
        FieldDescriptor nextPageToken = type.findFieldByName("next_page_token");
        read(method, (request, state) -> {
            ResultPage<V> page = handler.of(request, state);
            @SuppressWarnings("unchecked") // The builder builds a message of the response's own type.
            R response = (R) responsePrototype.newBuilderForType().setField(elements, page.elements())
                    .setField(nextPageToken, page.nextToken())
                    .build();
            return response;
        });
    }

    private static <R> R prototype(MethodDescriptor<?, R> method) {
        return Objects.requireNonNull(
                ((MethodDescriptor.PrototypeMarshaller<R>) method.getResponseMarshaller()).getMessagePrototype());
    }

    public <Q extends Message, R extends Message> void unary(MethodDescriptor<Q, R> method,
            CustomHandler<Q, R> handler) {
        add(method,
                ServerCalls.asyncUnaryCall((request, out) -> UnaryHandler.respond(out, () -> handler.handle(request))));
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
