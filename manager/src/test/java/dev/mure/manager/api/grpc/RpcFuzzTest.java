package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.mure.manager.api.common.BytesMarshaller;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.ImmediateDecisions;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.LocalAgentReporter;
import dev.mure.manager.api.common.RandomMessages;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestCallers;
import dev.mure.manager.api.dispatcher.Dispatcher;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.api.streams.BlobRelay;
import dev.mure.testing.Fuzz;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Calls every method of every service with random messages and with malformed bytes. A call may be rejected, but no
 * handler may throw, and the manager must keep serving.
 */
@Timeout(900)
@Tag("random")
class RpcFuzzTest {

    /** The status codes that result when a handler throws. */
    private static final Set<Status.Code> CRASH_CODES = EnumSet.of(Status.Code.UNKNOWN, Status.Code.INTERNAL);
    /** A test of a receiver would send a request to a random URL. */
    private static final Set<String> EXCLUDED_METHODS =
            Set.of("mure.v1.Control/LeaveSwarm", "mure.v1.Control/TestReceiver");
    /** gRPC logs a stack trace here for every malformed request, which would flood the build's output. */
    private static final Logger CALL_FAILURES = Logger.getLogger("io.grpc.internal.SerializingExecutor");

    private InMemoryManager manager;
    private Dispatcher dispatcher;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void setUp() throws IOException {
        CALL_FAILURES.setFilter(entry -> !String.valueOf(entry.getThrown()).contains("Invalid protobuf byte sequence"));
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofMillis(50));
        manager.initialise();
        manager.state.apply(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("n1").setAvailability(Node.Availability.ACTIVE))
                .build());
        dispatcher = new Dispatcher("m1", manager.state, manager.leadership,
                LocalAgentReporter.to(new ImmediateDecisions(manager.state)), _ -> {}, local -> local, () -> "s1",
                System::nanoTime);
        dispatcher.start();
        String name = InProcessServerBuilder.generateName();
        InProcessServerBuilder builder =
                InProcessServerBuilder.forName(name).executor(Executors.newVirtualThreadPerTaskExecutor());
        for (ServerServiceDefinition service : services()) {
            builder.addService(service);
        }
        server = builder.build().start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    private List<ServerServiceDefinition> services() {
        List<ServerServiceDefinition> services = new ArrayList<>();
        for (ServerServiceDefinition service : manager.services) {
            services.add(ServerInterceptors.intercept(service,
                    TestCallers.fromHeaders(_ -> new Caller(Caller.Kind.MANAGER, "m1"))));
        }
        AgentStreams streams = new AgentStreams("m1", manager.state, dispatcher, () -> "id");
        services.add(ServerInterceptors.intercept(
                dispatcher.service(streams::accept, new BlobRelay(manager.state, streams)::fetch).bindService(),
                TestCallers.fromHeaders(_ -> TestCallers.worker("n1"))));
        return services;
    }

    @AfterEach
    void tearDown() {
        channel.shutdownNow();
        server.shutdownNow();
        dispatcher.close();
        manager.close();
        CALL_FAILURES.setFilter(null);
    }

    @Test
    void survivesRandomMessages() {
        List<MethodDescriptor<?, ?>> methods = methods();
        for (int run = 0; run < Fuzz.runs(); run++) {
            MethodDescriptor<?, ?> method = methods.get(run % methods.size());
            Message request = new RandomMessages(Fuzz.random(run)).generate(prototype(method));
            assertNoCrash(method, request.toByteArray(), run + ": " + request);
        }
        assertServing();
    }

    @Test
    void survivesMalformedBytes() {
        List<byte[]> seeds = new ArrayList<>();
        for (MethodDescriptor<?, ?> method : methods()) {
            seeds.add(new RandomMessages(Fuzz.random(1)).generate(prototype(method)).toByteArray());
        }
        List<MethodDescriptor<?, ?>> methods = methods();
        int[] run = {0};
        Fuzz.allowing().fuzzBytes(seeds, bytes -> {
            MethodDescriptor<?, ?> method = methods.get(run[0]++ % methods.size());
            assertNoCrash(method, bytes, "bytes");
        });
        assertServing();
    }

    private List<MethodDescriptor<?, ?>> methods() {
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        for (ServerServiceDefinition service : services()) {
            service.getServiceDescriptor().getMethods().stream()
                    .filter(method -> !EXCLUDED_METHODS.contains(method.getFullMethodName()))
                    .forEach(methods::add);
        }
        return methods;
    }

    private static Message prototype(MethodDescriptor<?, ?> method) {
        return (Message) Objects.requireNonNull(
                ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype());
    }

    /** Abandons a stream after its first response; a stream that waits for a change may send nothing. */
    private void assertNoCrash(MethodDescriptor<?, ?> method, byte[] request, String input) {
        Status status = Status.OK;
        try {
            boolean _ = ClientCalls.blockingServerStreamingCall(channel, asRawMethod(method),
                    CallOptions.DEFAULT.withDeadlineAfter(300, TimeUnit.MILLISECONDS), request).hasNext();
        } catch (StatusRuntimeException e) {
            status = e.getStatus();
        }
        String description = String.valueOf(status.getDescription());
        boolean crashed = CRASH_CODES.contains(status.getCode()) && !description.startsWith("outcome unknown")
                && isParseable(method, request);
        assertThat(crashed).as("%s returns %s for %s", method.getFullMethodName(), status, input).isFalse();
    }

    /**
     * Returns true if the bytes parse as the method's request. Otherwise gRPC itself responds, with the same status as
     * for a handler that threw.
     */
    private static boolean isParseable(MethodDescriptor<?, ?> method, byte[] bytes) {
        try {
            return prototype(method).getParserForType().parseFrom(bytes) != null;
        } catch (IOException e) {
            return false;
        }
    }

    private void assertServing() {
        assertThat(ControlGrpc.newBlockingStub(channel)
                .createService(CreateServiceRequest.newBuilder()
                        .setSpec(SpecSamples.redis("after-all", "redis:3.0.6"))
                        .build())
                .getId()).isNotEmpty();
    }

    private static MethodDescriptor<byte[], byte[]> asRawMethod(MethodDescriptor<?, ?> method) {
        return BytesMarshaller.of(method, method.getType() == MethodDescriptor.MethodType.UNARY
                ? MethodDescriptor.MethodType.SERVER_STREAMING
                : method.getType());
    }
}
