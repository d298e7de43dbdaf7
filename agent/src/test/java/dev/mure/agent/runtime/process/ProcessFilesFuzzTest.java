package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.process.ImageConfig.ImageDirectoryName;
import dev.mure.testing.Fuzz;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes image references, and files that users write or that a crash may truncate. */
@Timeout(600)
@Tag("random")
class ProcessFilesFuzzTest {

    @TempDir
    Path images;

    private Path file;

    @BeforeEach
    void createImage() throws IOException {
        file = Files.createDirectories(images.resolve("web/1")).resolve("image.json");
    }

    @Test
    void imageConfigs() {
        List<String> seeds = List.of("{\"Entrypoint\":[\"/bin/sh\",\"-c\"],\"Cmd\":[\"x\"],\"Env\":[\"A=1\"]}",
                "{\"config\":{\"Cmd\":[\"x\"],\"WorkingDir\":\"/\",\"StopSignal\":\"SIGTERM\",\"Healthcheck\":{\"Test\":[\"CMD\",\"true\"],"
                        + "\"Interval\":1000000000,\"Retries\":3}}}",
                "{\"Cmd\":[null]}", "{\"Healthcheck\":{\"Test\":[null,\"x\"]}}");
        Fuzz.allowing(ContainerRuntimeException.class).fuzzStrings(seeds, Fuzz.runs() / 4, text -> {
            Files.write(file, text.getBytes(StandardCharsets.UTF_8));
            ImageConfig.load(images, "web:1");
        });
    }

    @Test
    void rejectsANullArgumentAsAnInvalidImage() throws IOException {
        Files.writeString(file, "{\"Cmd\":[null]}");
        assertThatThrownBy(() -> ImageConfig.load(images, "web:1")).isInstanceOf(ContainerRuntimeException.class)
                .hasMessageContaining("is not an OCI image config");
    }

    /** No reference may resolve to a path outside the image directory. */
    @Test
    void imageReferences() {
        Fuzz.allowing(ContainerRuntimeException.class).fuzzStrings(
                List.of("web:1", "team/web:1.2-x", "docker.io/library/web", "a.b/c_d"),
                text -> {
                    Path directory = ImageDirectoryName.parse(text).resolveIn(images).normalize();
                    assertThat(directory).startsWithRaw(images);
                });
    }

    @Test
    void processIdentities() {
        Fuzz.allowing().fuzzStrings(List.of("123 456 c0ffee\n", "1 2 3"), ProcessIdentity::parse);
    }
}
