package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DisconnectedTasksTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private volatile List<String> targets = List.of();
    @AutoClose
    private final DisconnectedTasks tasks = new DisconnectedTasks(table -> {
        targets = table.services().values().stream().flatMap(route -> route.getTargetsList().stream())
                .map(RouteTarget::getTaskId).toList();
        return CompletableFuture.allOf();
    });

    private void apply(int port, RouteTarget... serving) {
        Route route = Route.newBuilder().setServiceId("db").addNetworks(RouteNetwork.getDefaultInstance())
                .addAllTargets(List.of(serving))
                .addDisconnected(RouteTarget.newBuilder().setTaskId("away").setNodeId("n2")
                        .setTrafficAddress("127.0.0.1:" + port))
                .build();
        tasks.applyRoutes(new RouteTable(Map.of("db", route), Set.of(), Mesh.getDefaultInstance())).join();
    }

    @Test
    void areNotUsedWhileAnotherTaskServes() {
        apply(1, RouteTarget.newBuilder().setTaskId("serving").build());

        assertThat(targets).containsExactly("serving");
    }

    @Test
    void areUsedWhileTheirMachineResponds() throws IOException {
        List<Socket> queued = new ArrayList<>();
        try (ServerSocket machine = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            fillAcceptQueue(machine, queued);
            apply(machine.getLocalPort());
            assertThat(targets).containsExactly("away");

            await("a silent machine").atMost(TIMEOUT).until(() -> targets.isEmpty());
        } finally {
            for (Socket socket : queued) {
                socket.close();
            }
        }

        await("a machine that refuses").atMost(TIMEOUT).until(() -> targets.equals(List.of("away")));
    }

    /** The kernel then drops further connection attempts, as if the machine were dead. */
    private static void fillAcceptQueue(ServerSocket server, List<Socket> clients) throws IOException {
        while (true) {
            Socket client = new Socket();
            clients.add(client);
            try {
                client.connect(server.getLocalSocketAddress(), 500);
            } catch (SocketTimeoutException e) {
                return;
            }
        }
    }
}
