package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.mure.v1.Callers;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.GetServiceRequest;
import org.junit.jupiter.api.Test;

class MethodRulesTest {

    @Test
    void everyMethodDeclaresItsCallers() {
        for (MethodDescriptor method : GetServiceRequest.getDescriptor().getFile().findServiceByName("Control")
                .getMethods()) {
            assertThat(MethodRules.callers(method)).as(method.getName()).isNotEqualTo(Callers.CALLERS_NOBODY);
        }
    }

    @Test
    void findsTheMethodOfARequest() {
        MethodDescriptor create = MethodRules.controlMethodOf(CreateServiceRequest.getDefaultInstance());
        assertThat(create.getName()).isEqualTo("CreateService");
        assertThat(MethodRules.isMutating(create)).isTrue();
        assertThat(MethodRules.requiresLeader(create)).isTrue();
    }

    @Test
    void methodsWithReadOnlyNamesAreReadOnlyInTheSchema() {
        for (MethodDescriptor method : GetServiceRequest.getDescriptor().getFile().findServiceByName("Control")
                .getMethods()) {
            if (MethodRules.isReadOnly(method.getName())) {
                assertThat(method.getOptions().getIdempotencyLevel()).as(method.getName())
                        .isEqualTo(IdempotencyLevel.NO_SIDE_EFFECTS);
                assertThat(MethodRules.requiresLeader(method)).as(method.getName()).isFalse();
            }
        }
    }
}
