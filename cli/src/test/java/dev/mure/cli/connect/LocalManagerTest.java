package dev.mure.cli.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalManagerTest {
    @TempDir
    private Path processes;

    private void run(String id, String... commandLine) throws IOException {
        Path directory = Files.createDirectory(processes.resolve(id));
        Files.writeString(directory.resolve("cmdline"), String.join("\0", commandLine) + "\0");
    }

    @Test
    void findsTheManagerOfAnotherUser() throws IOException {
        String owner = Files.getOwner(processes).getName();
        run("1", "/sbin/init");
        run("20", "java", "-cp", "x.jar", "dev.mure.agent.AgentMain");
        Files.createDirectory(processes.resolve("21"));
        assertThat(LocalManager.otherUser(processes, "me")).isEmpty();

        run("22", "java", "-cp", "x.jar", "dev.mure.manager.ManagerMain", "--init");
        assertThat(LocalManager.otherUser(processes, "me")).contains(owner);
        assertThat(LocalManager.otherUser(processes, owner)).isEmpty();
    }
}
