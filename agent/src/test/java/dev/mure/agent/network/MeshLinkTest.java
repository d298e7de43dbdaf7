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

class MeshLinkTest {

    @TempDir
    private Path directory;

    /**
     * Otherwise the interface would lose its key and all peers if the agent were killed while writing the
     * configuration.
     */
    @Test
    void configuresNothingWhenTheAgentDiesBeforeItHasSaidAll() throws Exception {
        assertThat(configured("[Interface]\nListenPort = 1\n" + MeshLink.END_MARKER))
                .startsWith("[Interface]\nListenPort = 1\n");
        assertThat(configured("")).isEqualTo("nothing");
        assertThat(configured("[Interface]\n")).isEqualTo("nothing");
    }

    /** Runs the sync script with the given input, and returns the configuration that `wg` receives. */
    private String configured(String said) throws IOException, InterruptedException {
        Path got = directory.resolve("got");
        Files.writeString(got, "nothing");
        Path wg = directory.resolve("wg");
        Files.writeString(wg, "#!/bin/sh\ncat \"$3\" >" + got + "\n");
        Files.setPosixFilePermissions(wg, PosixFilePermissions.fromString("rwx------"));
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", MeshLink.SYNC_SCRIPT, "mure-test");
        shell.environment().merge("PATH", directory.toString(), (path, own) -> own + ":" + path);
        Process process = shell.start();
        try (OutputStream input = process.getOutputStream()) {
            input.write(said.getBytes(StandardCharsets.UTF_8));
        }
        assertThat(process.waitFor()).isZero();
        return Files.readString(got);
    }
}
