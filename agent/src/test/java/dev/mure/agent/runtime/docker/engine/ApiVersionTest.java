package dev.mure.agent.runtime.docker.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiVersionTest {

    @ParameterizedTest
    @CsvSource(nullValues = "-", textBlock = """
            1.24, 1.24
            1.41, 1.41
            1.50, 1.50
            1.52, 1.50
            1.100, 1.50
            2.0,  1.50
            '',   -
            new,  -
            99999999999.1, -
            """)
    void negotiatesTheNewestCommonVersion(String engineVersion, String common) {
        assertThat(ApiVersion.negotiate(engineVersion).map(ApiVersion::toString))
                .isEqualTo(Optional.ofNullable(common));
    }
}
