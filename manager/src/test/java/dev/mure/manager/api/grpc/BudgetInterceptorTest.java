package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.limits.Limits;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that responses on the gRPC port count against the budget for as long as they are unread. */
class BudgetInterceptorTest {

    private static final int MEGABYTES = 15;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private InMemoryManager manager;

    @BeforeEach
    void createALargeService() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        String service = ControlGrpc.newBlockingStub(connect())
                .createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3")).build())
                .getId();
        TaskStatus large = TaskStatus.newBuilder().setMessage("x".repeat(1 << 20)).build();
        for (int slot = 1; slot <= MEGABYTES; slot++) {
            manager.state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t" + slot)
                    .setServiceId(service).setRevision(1).setSlot(100 + slot).setStatus(large)).build());
        }
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        manager.close();
    }

    private ManagedChannel connect() {
        channels.add(manager.connect());
        return channels.getLast();
    }

    private static <Q, R> ClientCall<Q, R> startWithoutReading(ManagedChannel channel, MethodDescriptor<Q, R> method,
            Q request) {
        ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT.withMaxInboundMessageSize(16 << 20));
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.sendMessage(request);
        call.halfClose();
        return call;
    }

    private static ClientCall<?, ?> listWithoutReading(ManagedChannel channel) {
        return startWithoutReading(channel, ControlGrpc.getListTasksMethod(), ListTasksRequest.getDefaultInstance());
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await().atMost(Duration.ofMinutes(2)).until(condition);
    }

    private void awaitReservedMegabytes(int megabytes) {
        await(() -> manager.budget.reservedBytes() >> 20 == megabytes);
    }

    @Test
    void aListCountsUntilItIsReadOrCancelled() {
        ClientCall<?, ?> first = listWithoutReading(connect());
        awaitReservedMegabytes(MEGABYTES);
        ClientCall<?, ?> second = listWithoutReading(connect());
        await(() -> manager.budget.waiting() == 1);

        first.request(2);
        await(() -> manager.budget.waiting() == 0);
        awaitReservedMegabytes(MEGABYTES);
        second.cancel("not needed", null);

        await(() -> manager.budget.reservedBytes() == 0);
    }

    @Test
    void theMessageOfAWatchCountsUntilItIsRead() {
        ClientCall<?, ?> watch = startWithoutReading(connect(), ControlGrpc.getWatchServiceMethod(),
                WatchServiceRequest.newBuilder().setService("web").build());
        awaitReservedMegabytes(MEGABYTES);

        watch.request(1);

        await(() -> manager.budget.reservedBytes() == 0);
        assertThat(manager.openWatches()).isOne();
    }

    @Test
    void atTheLimitOfReadsOnlyConnectionsWithManyAreRejected() {
        ManagedChannel busy = connect();
        occupy(busy, Limits.GUARANTEED_READS);
        for (int i = 0; i < Limits.READS / 500; i++) {
            occupy(connect(), 500);
        }
        GetClusterRequest small = GetClusterRequest.getDefaultInstance();

        Awaitility.await().atMost(Duration.ofMinutes(2)).untilAsserted(
                () -> assertThatThrownBy(() -> ControlGrpc.newBlockingStub(busy).getCluster(small))
                        .hasMessageStartingWith("UNAVAILABLE: this manager has 4000 reads in progress"));
        assertThat(ControlGrpc.newBlockingStub(connect()).getCluster(small).getIndex()).isPositive();

        channels.subList(2, channels.size()).forEach(ManagedChannel::shutdownNow);
        Awaitility.await().atMost(Duration.ofMinutes(2)).ignoreExceptions()
                .until(() -> ControlGrpc.newBlockingStub(busy).getCluster(small).getIndex() > 0);
    }

    /** Starts calls that stay open, because they never send their request. */
    private static void occupy(ManagedChannel channel, int calls) {
        for (int i = 0; i < calls; i++) {
            var call = channel.newCall(ControlGrpc.getWatchClusterMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
        }
        // The headers of such calls are flushed only with a later call.
        var _ = HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());
    }
}
