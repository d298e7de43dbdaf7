package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.control.ControlException;
import dev.mure.lab.control.ManagerApi;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

/** Clients that create services on one manager in a loop, without retries, until the manager is gone. */
final class UnretriedWrites {

    private static final int CLIENTS = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String PREFIX = "once-";

    private final ManagerApi api;
    private final List<String> responded = new CopyOnWriteArrayList<>();
    private final List<Thread> clients = new ArrayList<>();
    private final CountDownLatch firstResponses = new CountDownLatch(CLIENTS);

    private UnretriedWrites(ManagerApi api) {
        this.api = api;
    }

    /** Starts the clients, and returns once as many responses have arrived as there are clients. */
    static UnretriedWrites start(ManagerNode manager) throws InterruptedException {
        UnretriedWrites writes = new UnretriedWrites(manager.api());
        for (int i = 1; i <= CLIENTS; i++) {
            String namePrefix = PREFIX + i + "-";
            writes.clients.add(Thread.ofVirtual().name(namePrefix).start(() -> writes.writeLoop(namePrefix)));
        }
        writes.firstResponses.await();
        return writes;
    }

    private void writeLoop(String namePrefix) {
        for (int i = 1;; i++) {
            String name = namePrefix + i;
            try {
                api.call("CreateService",
                        CreateServiceRequest.newBuilder().setSpec(Specs.service(name, "redis:3.0.6", 0)).build(),
                        CreateServiceResponse.parser(), TIMEOUT);
            } catch (ControlException e) {
                // An error counts as a response too.
            } catch (IOException e) {
                return;
            }
            responded.add(name);
            firstResponses.countDown();
        }
    }

    /**
     * Asserts, after the manager has exited, that no write was applied without a response, so that a retry on another
     * manager creates no duplicate.
     */
    void assertNoneAppliedWithoutAResponse(MureClient control) throws InterruptedException {
        for (Thread client : clients) {
            client.join();
        }
        List<String> applied = control.services().stream().map(service -> service.getSpec().getName())
                .filter(name -> name.startsWith(PREFIX)).toList();
        assertThat(responded).containsAll(applied);
    }
}
