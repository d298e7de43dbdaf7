package dev.mure.agent.streams;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.OpenStream;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class TaskStreamsTest {

    @Test
    void closesTheConnectionToTheTaskIfTheManagerIsUnreachable() throws Exception {
        NodeScope scope = new NodeScope("cluster", "node");
        FakeRuntime runtime = new FakeRuntime();
        runtime.addContainer(scope, "task", new ContainerState.Created());
        try (ServerSocket task = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TaskStreams streams =
                        new TaskStreams(runtime, () -> scope, name -> InProcessChannelBuilder.forName(name).build())) {
            runtime.setEndpoint("task", 80, new InetSocketAddress(task.getInetAddress(), task.getLocalPort()));

            streams.open(OpenStream.newBuilder().setTaskId("task").setManagerAddress("absent").setPort(80).build());

            try (Socket connection = task.accept()) {
                connection.setSoTimeout(60_000);
                assertThat(connection.getInputStream().read()).isEqualTo(-1);
            }
        }
    }
}
