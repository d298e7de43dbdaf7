package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.HealthConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

class HealthCheckKindTest {

    @Test
    void anUnknownKindDisablesTheCheckOfTheImage() throws Exception {
        ImageConfig.Healthcheck image = new ImageConfig.Healthcheck(List.of("CMD", "true"), 0, 0, 0, 0, 0);

        assertThat(HealthCheck.of(HealthConfig.newBuilder().addTest("curl").addTest("x").build(), image).isNone())
                .isTrue();
    }
}
