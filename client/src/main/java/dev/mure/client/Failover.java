package dev.mure.client;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.v1.Answerer;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.MethodOptions;
import dev.mure.v1.RequestId;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Calls that go on with the next manager. What may be repeated, and how, the schema says. */
record Failover(Managers managers, Duration timeout, boolean repeats) {

    /** After so long a watch moves on: a manager that is cut off from the others is as quiet as a cluster in which nothing happens. */
    private static final Duration QUIET = Duration.ofSeconds(10);
    /** Between two streams, so that those which break at once keep nobody busy. */
    private static final long PAUSE_MILLIS = 20;
    private static final Status NOBODY = Status.UNAVAILABLE.withDescription("no manager could answer");
    private static final Status IN_DOUBT = Status.UNKNOWN
            .withDescription("the change may have been made or not: look before you repeat it");

    static Deadline in(Duration time) {
        return Deadline.after(TimeUnit.NANOSECONDS.convert(time), TimeUnit.NANOSECONDS);
    }

    /** The end of what is to have none. */
    static Deadline never() {
        return in(ChronoUnit.FOREVER.getDuration());
    }

    /** Calls a method that answers once. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline end) {
        DescriptorProtos.MethodOptions rules = rules(method);
        boolean changes = rules.getIdempotencyLevel() == IdempotencyLevel.IDEMPOTENCY_UNKNOWN;
        boolean aboutOne = rules.getExtension(MethodOptions.answerer) == Answerer.ANSWERER_ASKED;
        if (aboutOne && managers.count() > 1) {
            throw Status.FAILED_PRECONDITION.withDescription(method.getBareMethodName()
                    + " is about one manager, and this client knows several: make one that knows only that one")
                    .asRuntimeException();
        }
        Deadline deadline = end.minimum(in(timeout));
        Q first = repeats ? withId(request, Failover::name) : request;
        Q again = repeats ? withId(first, id -> date(id, deadline)) : request;
        Tries tries = new Tries(managers, deadline, repeats && !(aboutOne && changes));
        return tries.untilAnswered(managers.preferred(), changes ? IN_DOUBT : NOBODY, (manager, until) -> {
            R answer = manager.call(method, tries.isRepetition() ? again : first, until);
            managers.prefer(manager);
            return answer;
        });
    }

    private static DescriptorProtos.MethodOptions rules(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                ? schema.getMethodDescriptor().getOptions()
                : DescriptorProtos.MethodOptions.getDefaultInstance();
    }

    private static void name(RequestId.Builder id) {
        if (id.getId().isEmpty()) {
            id.setId(UUID.randomUUID().toString());
        }
    }

    /** By the index of before the first try, managers know a repetition whose answer they may have forgotten. */
    private void date(RequestId.Builder id, Deadline deadline) {
        if (id.getFirstIndex() == 0) {
            id.setFirstIndex(Math.max(1, index(deadline)));
        }
    }

    /** The state index of now. Not a stale one: that of a manager that has long been cut off would have the repetition refused. */
    long index(Deadline deadline) {
        return call(ControlGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance(), deadline).getIndex();
    }

    /** A request that has no place for an id stays as it is. */
    @SuppressWarnings("unchecked") // A builder builds its own type.
    private static <Q> Q withId(Q request, Consumer<RequestId.Builder> change) {
        if (request instanceof Message message) {
            FieldDescriptor field = message.getDescriptorForType().findFieldByName("request");
            if (field != null && message.getField(field) instanceof RequestId given) {
                RequestId.Builder id = given.toBuilder();
                change.accept(id);
                return (Q) message.toBuilder().setField(field, id.build()).build();
            }
        }
        return request;
    }

    /** A stream that has begun well; without a first answer it has ended too. */
    private record Opened<R>(Manager manager, Manager.Answers<R> answers, @Nullable R first) {}

    /**
     * Reads a stream. Watches go on at the next manager where they were, other streams only as long as nothing has come.
     *
     * @return the answer that was enough; none if the stream ended before
     */
    <Q, R> Optional<R> read(MethodDescriptor<Q, R> method, Q request, Deadline end, Predicate<R> enough) {
        boolean resumes = repeats && Watches.isOne(request);
        Q rest = request;
        Manager manager = managers.preferred();
        while (true) {
            Opened<R> stream = open(method, rest, manager, end);
            try (Manager.Answers<R> answers = stream.answers()) {
                R answer = stream.first();
                Deadline quiet = in(QUIET);
                while (true) {
                    if (answer == null || enough.test(answer)) {
                        return Optional.ofNullable(answer);
                    }
                    rest = Watches.after(rest, answer);
                    if (!Watches.isStale(answer)) {
                        quiet = in(QUIET);
                    }
                    try {
                        answer = answers.next(resumes ? end.minimum(quiet) : end);
                    } catch (StatusRuntimeException e) {
                        if (!resumes || !Failures.mayPass(e) || end.isExpired()) {
                            throw e;
                        }
                        break;
                    }
                }
            }
            managers.pause(PAUSE_MILLIS);
            manager = managers.after(stream.manager());
        }
    }

    private <Q, R> Opened<R> open(MethodDescriptor<Q, R> method, Q request, Manager first, Deadline end) {
        Deadline deadline = in(timeout);
        Status inVain =
                end.isBefore(deadline) ? Status.DEADLINE_EXCEEDED.withDescription("no answer in time") : NOBODY;
        return new Tries(managers, deadline.minimum(end), repeats).untilAnswered(first, inVain, (manager, until) -> {
            Manager.Answers<R> answers = manager.open(method, request);
            try {
                // Only watches answer at once.
                return new Opened<>(manager, answers, answers.next(Watches.isOne(request) ? until : end));
            } catch (RuntimeException e) {
                answers.close();
                throw e;
            }
        });
    }
}
