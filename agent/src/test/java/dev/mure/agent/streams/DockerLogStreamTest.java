package dev.mure.agent.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RuntimeTestBase;
import dev.mure.agent.runtime.docker.PrivateEngine;
import dev.mure.v1.LogLines;
import dev.mure.v1.OpenStream;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the stream of a followed log ends, against a real engine. */
@Tag("long")
@Tag("runtimes")
@Timeout(120)
class DockerLogStreamTest extends RuntimeTestBase {
    private static PrivateEngine engine;

    private final TaskStreamsTest.Manager manager = new TaskStreamsTest.Manager();
    private final String address = InProcessServerBuilder.generateName();
    private final Server server = InProcessServerBuilder.forName(address).addService(manager).build();
    private final ManagedChannel channel = InProcessChannelBuilder.forName(address).build();

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            engine.stop();
        }
    }

    @AfterEach
    void stopManager() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Override
    protected ContainerRuntime open(NodeScope node) {
        return PrivateEngine.newRuntime(engine.address());
    }

    @Override
    protected String image() {
        return PrivateEngine.IMAGE;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLogOfAQuietTaskEndsWithItsCall(boolean failed) throws Exception {
        ContainerRef container = start("trap 'echo last' USR1; echo ready; while :; do sleep 1000 & wait; done");
        try (TaskStreams streams = new TaskStreams(runtime, () -> scope, _ -> channel)) {
            follow(streams, container);
            // Only the request that follows the log can deliver this line.
            String _ = engine.docker("kill", "--signal", "USR1", container.id());
            assertThat(nextLine()).isEqualTo("last\n");
            Path file = Path.of(engine.docker("inspect", "-f", "{{.LogPath}}", container.id()).strip());
            assertThat(engine.countOpen(file)).isGreaterThan(1);

            if (failed) {
                manager.input.get().onError(Status.CANCELLED.asException());
            } else {
                manager.input.get().onCompleted();
            }

            await("the end of the stream").atMost(TIMEOUT).until(channel::isShutdown);
            await("only the engine's writer has the log open").atMost(TIMEOUT).until(() -> engine.countOpen(file) == 1);
        }
    }

    @Test
    void theLogOfATaskThatExitsIsDeliveredToItsEnd() throws Exception {
        ContainerRef container = start("trap 'echo last; exit' USR1; echo ready; sleep 1000 & wait");
        try (TaskStreams streams = new TaskStreams(runtime, () -> scope, _ -> channel)) {
            follow(streams, container);
            String _ = engine.docker("kill", "--signal", "USR1", container.id());
            assertThat(nextLine()).isEqualTo("last\n");
            manager.halfClosed.await();
            assertThat(manager.received).isEmpty();
            manager.input.get().onCompleted();
            await().atMost(TIMEOUT).until(channel::isShutdown);
        }
    }

    /** Returns once the stream has delivered the existing log. */
    private void follow(TaskStreams streams, ContainerRef container) throws Exception {
        awaitOutput(container, "ready");
        server.start();
        OpenStream.Builder request = OpenStream.newBuilder().setTaskId(container.taskId()).setManagerAddress(address);
        request.getLogBuilder().getRangeBuilder().setFollow(true);
        streams.open(request.build());
        LogLines lines;
        do {
            lines = manager.received.take().getOutput().getLog();
        } while (!lines.hasCaughtUp());
    }

    private String nextLine() throws InterruptedException {
        return manager.received.take().getOutput().getLog().getLines(0).getText().toStringUtf8();
    }
}
