package dev.mure.manager.state.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.spec.ShutdownDelay;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShutdownDelayTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            team=shop                                               |    | 0
            traefik.enable=true                                     |    | 20
            Traefik.http.services.web.loadbalancer.server.port=80   |    | 20
            traefik.enable=False traefik.docker.network=proxy       |    | 0
            traefik.enable=true traefik.swarm.lbswarm=true          |    | 0
            traefik.docker.lbswarm=1 traefik.enable=true            |    | 0
            traefik.enable=true traefik.swarm.lbswarm=false         |    | 20
            traefik=yes caddyfile=x my.traefik.enable=true          |    | 0
            caddy=shop.example                                      |    | 20
            caddy_1.reverse_proxy=x traefik.enable=false            |    | 20
            traefik.enable=true                                     | 0  | 0
            traefik.enable=true                                     | 5  | 5
            team=shop                                               | 45 | 45
            """)
    void prefersTheSpecOverTheLabels(String labels, @Nullable Long explicitSeconds, long expectedSeconds) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("web");
        for (String label : labels.split(" ", -1)) {
            String[] parts = label.split("=", 2);
            spec.addLabels(Label.newBuilder().setKey(parts[0]).setValue(parts[1]));
        }
        if (explicitSeconds != null) {
            spec.getEndpointBuilder().setShutdownDelay(Durations.fromSeconds(explicitSeconds));
        }
        ServiceSpec stored = SpecDefaults.complete(spec.build());
        assertThat(stored.getEndpoint().hasShutdownDelay()).isEqualTo(explicitSeconds != null);
        assertThat(ShutdownDelay.millis(stored.getEndpoint(), stored.getLabelsList()))
                .isEqualTo(expectedSeconds * 1_000);
    }
}
