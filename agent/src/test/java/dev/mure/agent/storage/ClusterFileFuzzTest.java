package dev.mure.agent.storage;

import dev.mure.testing.Fuzz;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@Tag("random")
class ClusterFileFuzzTest {

    @TempDir
    Path directory;

    @Test
    void corruptFiles() {
        byte[] seed = "cluster=c1\nepoch=3\nindex=17\nmanagers=a:1,b:2\n".getBytes(StandardCharsets.UTF_8);
        Fuzz.allowing(IOException.class).fuzzBytes(List.of(seed), Fuzz.runs() / 4, bytes -> {
            Files.write(directory.resolve("cluster"), bytes);
            ClusterFile.open(directory, "n1").close();
        });
    }
}
