package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class MeshLinkTest {

    @TempDir
    private Path directory;

    /**
     * Otherwise the interface would lose its key and all peers if the agent were killed while writing the
     * configuration.
     */
    @Test
    void appliesNothingIfTheConfigurationIsTruncated() throws Exception {
        assertThat(runSync("[Interface]\nListenPort = 1\n" + MeshLink.END_MARKER))
                .startsWith("[Interface]\nListenPort = 1\n");
        assertThat(runSync("")).isEqualTo("nothing");
        assertThat(runSync("[Interface]\n")).isEqualTo("nothing");
    }

    /** Runs the sync script with the given input, and returns the configuration that `wg` receives. */
    private String runSync(String config) throws IOException, InterruptedException {
        Path received = directory.resolve("got");
        Files.writeString(received, "nothing");
        Path wg = directory.resolve("wg");
        Files.writeString(wg, "#!/bin/sh\ncat \"$3\" >" + received + "\n");
        Files.setPosixFilePermissions(wg, PosixFilePermissions.fromString("rwx------"));
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", MeshLink.SYNC_SCRIPT, "mure-test");
        shell.environment().merge("PATH", directory.toString(),
                (inheritedPath, stubDirectory) -> stubDirectory + ":" + inheritedPath);
        Process process = shell.start();
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(config.getBytes(StandardCharsets.UTF_8));
        }
        assertThat(process.waitFor()).isZero();
        return Files.readString(received);
    }
}
