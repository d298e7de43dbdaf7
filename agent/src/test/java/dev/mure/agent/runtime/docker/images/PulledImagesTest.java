package dev.mure.agent.runtime.docker.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PulledImagesTest {

    @Test
    void readsTheFileFormatOfTheFirstRelease(@TempDir Path directory) throws IOException {
        String first = "127.0.0.1:5000/app:1@sha256:" + "a".repeat(64);
        String second = "127.0.0.1:5000/app:2@sha256:" + "b".repeat(64);
        Path file = directory.resolve("pulled-images");
        Files.writeString(file, "tag " + first + "\ndigest " + second + "\n");

        assertThat(PulledImages.open(file).all())
                .extracting(pulled -> pulled.image().reference(), PulledImages.Pulled::byTag)
                .containsExactly(tuple(first, true), tuple(second, false));
    }
}
