package dev.mure.it.fault;

import static dev.mure.it.history.RegisterOperation.ABSENT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.it.history.Linearizability;
import dev.mure.it.history.RegisterOperation;
import dev.mure.it.history.RegisterOperation.Call;
import dev.mure.v1.ControlGrpc.ControlBlockingStub;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Label;
import dev.mure.v1.NothingChanged;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RequestId;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * A register for linearizability checks: a label on a service without tasks, which can also be removed and created
 * again. Records every operation that may have had an effect, or that got a verdict. Thread-safe.
 */
final class Register {

    private static final Set<Status.Code> TRANSIENT =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.UNKNOWN, Status.Code.DEADLINE_EXCEEDED);

    /** A value, and the version of the service that holds it. */
    record Version(long value, long specVersion) {}

    /**
     * A client of the register.
     *
     * @param attempts one connection for each attempt of an operation, tried in order until one gives a verdict
     */
    record Client(int number, List<MureClient> attempts) {}

    /** The result of one attempt: a response or an error. */
    record Result(Optional<Message> response, Status.Code code, String error, boolean nothingChanged) {
        boolean isVerdict() {
            return !TRANSIENT.contains(code);
        }
    }

    /**
     * A write with a fixed request id, so that it can be sent any number of times.
     *
     * @param effect the operation if it succeeds
     */
    record Write(Function<ControlBlockingStub, Message> request, Call effect) {
        Result attempt(MureClient manager) {
            try {
                return new Result(Optional.of(request.apply(manager.control())), Status.Code.OK, "", false);
            } catch (StatusRuntimeException e) {
                boolean nothingChanged = StatusProto.fromStatusAndTrailers(e.getStatus(), e.getTrailers())
                        .getDetailsList().stream().anyMatch(detail -> detail.is(NothingChanged.class));
                return new Result(Optional.empty(), e.getStatus().getCode(),
                        String.valueOf(e.getStatus().getDescription()), nothingChanged);
            }
        }
    }

    private final String name;
    private final Queue<RegisterOperation> history = new ConcurrentLinkedQueue<>();
    private final AtomicLong lastValue = new AtomicLong();

    /** The register is absent until it is {@linkplain #create created}. */
    Register(String name) {
        this.name = name;
    }

    /** Returns the current version; empty if the register is absent. Throws if no attempt gets a verdict. */
    Optional<Version> read(Client client) {
        long invoked = System.nanoTime();
        Optional<Version> found = fetch(client.attempts());
        record(client, new RegisterOperation.Read(found.map(Version::value).orElse(ABSENT)), invoked);
        return found;
    }

    private Optional<Version> fetch(List<MureClient> attempts) {
        try {
            ServiceView service = attempts.getFirst().service(name);
            long value = Long.parseLong(service.getSpec().getLabels(0).getValue());
            return Optional.of(new Version(value, service.getSpecVersion()));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
                return Optional.empty();
            }
            if (attempts.size() == 1 || !TRANSIENT.contains(e.getStatus().getCode())) {
                throw e;
            }
            return fetch(attempts.subList(1, attempts.size()));
        }
    }

    Write create() {
        long value = lastValue.incrementAndGet();
        CreateServiceRequest request =
                CreateServiceRequest.newBuilder().setRequest(newId()).setSpec(spec(value)).build();
        return new Write(control -> control.createService(request), new RegisterOperation.Create(value));
    }

    Write remove() {
        RemoveServiceRequest request = RemoveServiceRequest.newBuilder().setRequest(newId()).setService(name).build();
        return new Write(control -> control.removeService(request), new RegisterOperation.Remove());
    }

    /** Returns a compare-and-swap to a new value. */
    Write swap(Version expected) {
        return update(expected, lastValue.incrementAndGet(), newId());
    }

    /** Returns a compare-and-swap that changes nothing. That makes it safe to retry even without a request id. */
    Write rewrite(Version expected, boolean withId) {
        return update(expected, expected.value(), withId ? newId() : RequestId.getDefaultInstance());
    }

    private Write update(Version expected, long next, RequestId id) {
        UpdateServiceRequest request = UpdateServiceRequest.newBuilder().setRequest(id).setService(name)
                .setSpecVersion(expected.specVersion()).setSpec(spec(next)).build();
        return new Write(control -> control.updateService(request), new RegisterOperation.Swap(expected.value(), next));
    }

    /**
     * Sends a write, and returns the result of its last attempt. It is retried only if its outcome is unknown. If the
     * first attempt guarantees that nothing changed, the write stays out of the history, so any effect is a violation.
     */
    Result write(Client client, Write write) {
        long invoked = System.nanoTime();
        Result result = write.attempt(client.attempts().getFirst());
        if (!result.isVerdict() && result.nothingChanged()) {
            return result;
        }
        for (int i = 1; i < client.attempts().size() && !result.isVerdict(); i++) {
            result = write.attempt(client.attempts().get(i));
        }
        if (result.isVerdict()) {
            record(client, observedCall(write.effect(), result), invoked);
        } else {
            history.add(new RegisterOperation(client.number(), write.effect(), invoked, RegisterOperation.NEVER));
        }
        return result;
    }

    /** Returns the version that a write's response reports; empty if there is none. */
    static Optional<Version> versionAfter(Write write, Result result) {
        Message response = result.response().orElse(null);
        if (write.effect() instanceof RegisterOperation.Create create
                && response instanceof CreateServiceResponse created && created.getSpecVersion() != 0) {
            return Optional.of(new Version(create.value(), created.getSpecVersion()));
        }
        if (write.effect() instanceof RegisterOperation.Swap swap && response instanceof UpdateServiceResponse updated
                && updated.getSpecVersion() != 0) {
            return Optional.of(new Version(swap.next(), updated.getSpecVersion()));
        }
        return Optional.empty();
    }

    private static Call observedCall(Call effect, Result result) {
        if (result.code() == Status.Code.OK) {
            return effect;
        }
        if (result.code() == Status.Code.NOT_FOUND && !(effect instanceof RegisterOperation.Create)) {
            return new RegisterOperation.Read(ABSENT);
        }
        if (result.code() == Status.Code.ALREADY_EXISTS && effect instanceof RegisterOperation.Create) {
            return new RegisterOperation.Exists();
        }
        if (result.code() == Status.Code.ABORTED && effect instanceof RegisterOperation.Swap swap) {
            return new RegisterOperation.Rejected(swap.expected());
        }
        throw new AssertionError("unexpected result of " + effect + ": " + result);
    }

    /** Removes the register, and asserts that its history is linearizable. Returns the number of operations. */
    int removeAndCheck(MureClient cluster) {
        Client client = new Client(-1, List.of(cluster));
        var _ = read(client);
        var _ = write(client, remove());
        assertThat(Linearizability.violation(List.copyOf(history), ABSENT)).as("violations in %s", name).isEmpty();
        return history.size();
    }

    private void record(Client client, Call call, long invoked) {
        history.add(new RegisterOperation(client.number(), call, invoked, System.nanoTime()));
    }

    private ServiceSpec spec(long value) {
        return Specs.service(name, "steered:1", 0).toBuilder()
                .addLabels(Label.newBuilder().setKey("value").setValue(Long.toString(value))).build();
    }

    private static RequestId newId() {
        return RequestId.newBuilder().setId(UUID.randomUUID().toString()).build();
    }
}
