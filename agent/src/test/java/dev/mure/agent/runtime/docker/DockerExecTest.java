package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("long")
@Tag("runtimes")
@Timeout(90)
class DockerExecTest {

    @Test
    void givesUpOnAnEngineThatAcceptsTheRequestAndStaysSilent() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/_ping", exchange -> exchange.sendResponseHeaders(200, -1));
        server.createContext("/exec", _ -> {});
        server.start();
        String address = "tcp://127.0.0.1:" + server.getAddress().getPort();
        try (EngineConnection engine = new EngineConnection(address)) {
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> DockerExec.start(engine, address, "id", TaskCommand.getDefaultInstance()))
                    .withMessage("exec: no response within 20 s");
        } finally {
            server.stop(0);
        }
    }
}
