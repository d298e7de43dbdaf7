package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests that call a manager's Control API through a real gRPC server. */
abstract class ControlApiFixture {

    private final Duration timeout;
    InMemoryManager manager;
    private ManagedChannel channel;
    ControlGrpc.ControlBlockingStub control;

    /**
     * @param timeout the maximum time that a call waits for a leader and for its decision
     */
    ControlApiFixture(Duration timeout) {
        this.timeout = timeout;
    }

    ControlApiFixture() {
        this(Duration.ofSeconds(5));
    }

    @BeforeEach
    final void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), timeout);
        manager.initialise();
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    final void close() {
        channel.shutdownNow();
        manager.close();
    }

    CreateServiceResponse create(ServiceSpec spec) {
        return control.createService(CreateServiceRequest.newBuilder().setSpec(spec).build());
    }

    /** Updates the only service. */
    UpdateServiceResponse update(ServiceSpec spec) {
        String name = manager.state.current().services().iterator().next().getName();
        return control.updateService(UpdateServiceRequest.newBuilder()
                .setService(name)
                .setSpecVersion(specVersion(name))
                .setSpec(spec)
                .build());
    }

    long specVersion(String name) {
        return manager.state.current().serviceByName(name).orElseThrow().getSpecVersion();
    }

    static void assertRejected(Runnable call, Status.Code code, String... fragments) {
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call::run);
        assertThat(rejection).isNotNull();
        assertThat(rejection.getStatus().getCode()).isEqualTo(code);
        assertThat(rejection.getStatus().getDescription()).contains(fragments).hasLineCount(1);
    }
}
