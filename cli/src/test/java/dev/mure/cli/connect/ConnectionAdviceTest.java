package dev.mure.cli.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.UnresponsiveManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConnectionAdviceTest {

    @TempDir
    private Path root;

    private String advice(Path directory) {
        return ConnectionAdvice.forUnreachable(new Endpoint.UnixSocket(directory.resolve("mure.sock")),
                new UnresponsiveManager(root));
    }

    @Test
    void suggestsANewClusterOnlyIfTheHostHasNone() throws IOException {
        Path directory = Files.createDirectory(root.resolve("node"));
        assertThat(advice(directory)).startsWith("start one with 'mure manager --init'");
        Files.createDirectory(directory.resolve("certificates"));
        assertThat(advice(directory)).isEqualTo(
                "this host already belongs to a cluster: pass one of its managers to --host");
        Files.createFile(directory.resolve("raft-identity"));
        assertThat(advice(directory)).isEqualTo("its manager is not running: mure manager --data-dir " + directory);
    }
}
