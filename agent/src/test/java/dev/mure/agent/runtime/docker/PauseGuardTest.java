package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.DirectoryVolumeHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the guard's process with an engine that hangs or refuses. {@code VolumePauseTest} uses a real one. */
@EnabledOnOs(OS.LINUX)
class PauseGuardTest {

    @TempDir
    Path directory;
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final CountDownLatch unstuck = new CountDownLatch(1);
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private ServerSocketChannel engine;

    @BeforeEach
    void startEngine() throws IOException {
        engine = ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(directory.resolve("socket")));
        var _ = threads.submit(() -> {
            while (true) {
                SocketChannel client = engine.accept();
                var _ = threads.submit(() -> respond(client));
            }
        });
    }

    private int respond(SocketChannel client) throws IOException, InterruptedException {
        try (client) {
            String path =
                    new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8)).readLine().split(" ", -1)[1];
            requests.add(path);
            if (path.equals("/containers/stuck/pause")) {
                unstuck.await();
            }
            return client.write(StandardCharsets.UTF_8.encode(path.equals("/containers/taken/pause")
                    ? "HTTP/1.0 409 Conflict\r\n\r\nalready paused"
                    : "HTTP/1.0 204 No Content\r\n\r\n"));
        }
    }

    @AfterEach
    void stopEngine() throws IOException {
        engine.close();
        threads.shutdownNow();
    }

    private GuardedPause prepare(Duration limit, String... containers) throws Exception {
        return GuardedPause.prepare(new DirectoryVolumeHost(directory), directory.resolve("socket").toString(),
                List.of(containers), limit);
    }

    @Test
    void aRequestThatHangsKeepsNoOtherContainerPaused() throws Exception {
        try (GuardedPause pause = prepare(Duration.ofMillis(500), "db", "stuck")) {
            pause.begin();
            await().until(() -> requests.contains("/containers/db/unpause"));
            unstuck.countDown();
            assertThat(pause.end()).isEmpty();
        }
        assertThat(requests).contains("/containers/stuck/unpause");
    }

    @Test
    void doesNotEndSomebodyElsesPause() throws Exception {
        try (GuardedPause pause = prepare(Duration.ofMinutes(1), "db", "taken")) {
            assertThatThrownBy(pause::begin).hasMessageContaining("already paused");
        }
        assertThat(requests).contains("/containers/db/unpause").doesNotContain("/containers/taken/unpause");
    }
}
