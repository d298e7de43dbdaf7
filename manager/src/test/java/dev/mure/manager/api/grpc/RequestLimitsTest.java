package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.spec.SpecLimits;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class RequestLimitsTest {

    private static CreateServiceRequest request(ContainerSpec.Builder container) {
        return CreateServiceRequest.newBuilder()
                .setSpec(ServiceSpec.newBuilder().setTask(TaskSpec.newBuilder().setContainer(container)))
                .build();
    }

    @Test
    void acceptsValuesAtTheLimit() {
        assertThat(RequestLimits.validate(request(ContainerSpec.newBuilder()
                .addArgs("x".repeat(SpecLimits.TEXT_BYTES))
                .addAllEnv(Collections.nCopies(SpecLimits.ELEMENTS, "A=1"))))).isEmpty();
    }

    @Test
    void rejectsAnOversizedListAtAnyDepth() {
        assertThat(RequestLimits.validate(
                request(ContainerSpec.newBuilder().addAllEnv(Collections.nCopies(SpecLimits.ELEMENTS + 1, "A=1")))))
                .contains("env: has 1001 elements: at most 1000 are allowed");
        assertThat(RequestLimits
                .validate(ListTasksRequest.newBuilder().addAllNodes(Collections.nCopies(SpecLimits.ELEMENTS + 1, "n"))
                        .build()))
                .contains("nodes: has 1001 elements: at most 1000 are allowed");
    }

    @Test
    void limitsStringLengthInBytes() {
        assertThat(
                RequestLimits
                        .validate(request(ContainerSpec.newBuilder().addArgs("x".repeat(SpecLimits.TEXT_BYTES + 1)))))
                .hasValueSatisfying(message -> assertThat(message).startsWith("args: \"xxx")
                        .endsWith("is too long: at most 131071 bytes are allowed"));
        assertThat(
                RequestLimits
                        .validate(request(ContainerSpec.newBuilder().setUser("ü".repeat(SpecLimits.TEXT_BYTES / 2)))))
                .isEmpty();
        assertThat(
                RequestLimits
                        .validate(
                                request(ContainerSpec.newBuilder().setUser("ü".repeat(SpecLimits.TEXT_BYTES / 2 + 1)))))
                .isPresent();
    }

    @Test
    void rejectsAnOversizedRequest() {
        ContainerSpec.Builder container = ContainerSpec.newBuilder();
        for (int i = 0; i < SpecLimits.REQUEST_BYTES / SpecLimits.TEXT_BYTES; i++) {
            container.addArgs("x".repeat(SpecLimits.TEXT_BYTES));
        }
        assertThat(RequestLimits.validate(request(container)))
                .hasValueSatisfying(message -> assertThat(message).endsWith("at most 1048576 (1 MiB) are allowed"));
    }
}
