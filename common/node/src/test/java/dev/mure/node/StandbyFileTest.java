package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.StandbyFile.Contents;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class StandbyFileTest {

    @TempDir
    Path directory;

    static Stream<Arguments> storedFormats() {
        return Stream.of(Arguments.of("managers=a:1,[::1]:2\n", new Contents(List.of("a:1", "[::1]:2"), true)),
                Arguments.of("managers=\n", new Contents(List.of(), true)),
                Arguments.of("demoted=false\nmanagers=a:1\n", new Contents(List.of("a:1"), false)));
    }

    @ParameterizedTest
    @MethodSource("storedFormats")
    void readsAndWritesTheFormatOfReleasedVersions(String text, Contents contents) throws IOException {
        Path path = Files.writeString(directory.resolve("standby"), text);
        StandbyFile file = new StandbyFile(directory);
        assertThat(file.read()).isEqualTo(contents);

        file.delete();
        file.write(contents);

        assertThat(Files.readString(path)).isEqualTo(text);
    }

    @Test
    void aNodeWithoutTheFileWasNotDemoted() throws IOException {
        assertThat(new StandbyFile(directory).read()).isEqualTo(new Contents(List.of(), false));
    }
}
