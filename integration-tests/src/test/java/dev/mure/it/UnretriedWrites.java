package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.MureClient;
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

/** Clients of one manager that create services one after the other until it is gone, and try nothing twice. */
final class UnretriedWrites {

    private static final int CLIENTS = 4;
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String PREFIX = "once-";

    private final ManagerApi api;
    private final List<String> answered = new CopyOnWriteArrayList<>();
    private final List<Thread> clients = new ArrayList<>();
    private final CountDownLatch begun = new CountDownLatch(CLIENTS);

    private UnretriedWrites(ManagerApi api) {
        this.api = api;
    }

    /** Returns when the manager has answered each of them. */
    static UnretriedWrites start(ManagerNode manager) throws InterruptedException {
        UnretriedWrites writes = new UnretriedWrites(manager.api());
        for (int i = 1; i <= CLIENTS; i++) {
            String names = PREFIX + i + "-";
            writes.clients.add(Thread.ofVirtual().name(names).start(() -> writes.write(names)));
        }
        writes.begun.await();
        return writes;
    }

    private void write(String names) {
        for (int i = 1;; i++) {
            String name = names + i;
            try {
                api.call("CreateService",
                        CreateServiceRequest.newBuilder().setSpec(Specs.service(name, "redis:3.0.6", 0)).build(),
                        CreateServiceResponse.parser(), LIMIT);
            } catch (ControlException e) {
                // An answer too.
            } catch (IOException e) {
                return;
            }
            answered.add(name);
            begun.countDown();
        }
    }

    /** Once the manager is gone: whoever got no answer had not been heard, so that trying again elsewhere makes nothing twice. */
    void assertNoneWasDoneWithoutAnAnswer(MureClient control) throws InterruptedException {
        for (Thread client : clients) {
            client.join();
        }
        List<String> done = control.services().stream().map(service -> service.getSpec().getName())
                .filter(name -> name.startsWith(PREFIX)).toList();
        assertThat(answered).containsAll(done);
    }
}
