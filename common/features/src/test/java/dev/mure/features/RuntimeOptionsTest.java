package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.v1.TaskSpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RuntimeOptionsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            container { image: 'web' hostname: 'a' health { retries: 1 } } | ``
            container { read_only: true tty: false }                       | container.read_only
            container { secrets {} secrets { env: 'A' } }                  | container.secrets container.secrets.env
            resources { limits { memory_bytes: 1 pids: 1 } }               | resources.limits.pids
            resources { reservations { pids: 1 } swap_bytes: 0 }           | resources.swap_bytes
            log_driver { name: 'local' }                                   | log_driver
            networks { target: 'none' }                                    | networks.target=none
            networks { target: 'none-such' } placement { max_replicas: 1 } | ``
            """)
    void namesTheOptionsThatARuntimeMayReject(String spec, String options) throws Exception {
        assertThat(String.join(" ", RuntimeOptions.usedBy(TextFormat.parse(spec, TaskSpec.class)))).isEqualTo(options);
    }
}
