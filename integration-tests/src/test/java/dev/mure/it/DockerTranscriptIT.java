package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a swarm of Docker 28.2 answered to the docker command, a manager of Mure answers too. */
class DockerTranscriptIT {

    private static final Path TRANSCRIPT = Path.of("src/test/resources/docker-transcript.txt");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.handedOn();

    @Test
    void isTheSameButForIdsAndTimes() throws IOException {
        assumeTrue(DockerEngine.isRequired() || DockerEngine.hasClient(), "docker is not installed");
        MureCli docker = SHARED.get().cli()
                .with("DOCKER_HOST", "unix://" + SHARED.get().follower().dataDir().resolve("mure.sock"));
        String expected = Files.readString(TRANSCRIPT);
        List<String> commands = Arrays.stream(expected.split("\n"))
                .filter(line -> line.startsWith("$ "))
                .map(line -> line.substring(2))
                .toList();
        assertThat(commands.stream().map(command -> "$ " + command + "\n" + answer(docker.type(command)))
                .collect(Collectors.joining())).isEqualTo(expected);
    }

    private static String answer(CliResult result) {
        return (result.out() + result.err()).lines()
                .filter(line -> !line.isBlank())
                .map(line -> line.replaceAll("\\b[a-z0-9]{25}\\b", "ID")
                        .replaceAll("\\d{4}-\\d\\d-\\d\\d[T ][\\d:.]+( \\+0000 utc|Z)", "TIME")
                        .replaceAll("(Less than a|About a|\\d+) seconds? ago", "AGO")
                        .replaceAll("\"Index\": \\d+", "\"Index\": N")
                        .replaceAll("\\s+", " ")
                        .stripTrailing() + "\n")
                .collect(Collectors.joining()) + "[exit " + result.exitCode() + "]\n";
    }
}
