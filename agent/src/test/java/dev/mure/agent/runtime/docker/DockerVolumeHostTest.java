package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerVolumeHostTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tcp://engine:2375 | false | true  | /        | its container engine is remote
            unix:///engine    | true  | false | /        | its container engine is rootless
            unix:///engine    | false | false | /        | its agent does not run as root
            unix:///engine    | false | true  | /missing | its agent cannot see the engine's directory /missing
            """)
    void namesTheSetUpsThatCannotTransferVolumes(String address, boolean rootless, boolean root, Path directory,
            String problem) {
        assertThat(DockerVolumeHost.problem(address, rootless, root, directory)).startsWith(problem + ": ");
    }
}
