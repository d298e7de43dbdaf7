package dev.mure.manager.state.spec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.compose.ComposeProject;
import dev.mure.compose.ComposeWriter;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the stack exporter and the managers agree on the defaults, because an export omits the values that
 * managers fill in.
 */
class ExportedDefaultsTest {

    @Test
    void aStoredStackIsExportedAsItWasWritten(@TempDir Path directory) throws InvalidSpecException {
        String yaml = """
                services:
                  web:
                    image: web:1
                    depends_on:
                      - migrate
                    ports:
                      - "80:8080"
                    volumes:
                      - data:/data
                    secrets:
                      - key
                    healthcheck:
                      test:
                        - CMD
                        - check
                  migrate:
                    image: web:1
                    deploy:
                      mode: replicated-job
                      replicas: 2
                  report:
                    image: web:1
                    deploy:
                      mode: replicated-job
                    x-mure:
                      schedule:
                        cron: 17 3 * * *
                        time_zone: Europe/Berlin
                  slow:
                    image: web:1
                    stop_grace_period: 0s
                    healthcheck:
                      interval: 30s
                    deploy:
                      replicas: 0
                      restart_policy:
                        condition: on-failure
                        delay: 10m0s
                      update_config:
                        parallelism: 0
                    x-mure:
                      update:
                        start_deadline: 20m0s
                volumes:
                  data: {}
                secrets:
                  key:
                    external: true
                """;
        StackSpec.Builder stack = ComposeProject.load(new ComposeProject.Input(Optional.empty(), List.of("-"),
                new ByteArrayInputStream(yaml.getBytes(StandardCharsets.UTF_8)), Map.of(), directory, List.of(),
                List.of(), true))
                .stack("shop").toBuilder();
        for (StackService.Builder service : stack.getServicesBuilderList()) {
            SpecValidation.check(service.getSpec());
            service.setSpec(SpecDefaults.complete(service.getSpec()));
        }

        assertThat(ComposeWriter.write(stack.build())).isEqualTo(yaml);
    }
}
