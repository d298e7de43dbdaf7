package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.it.history.Linearizability;
import dev.mure.it.history.RegisterOperation;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;

/**
 * Clients that read and compare-and-swap a few registers while a test injects faults, each client starting at a
 * different manager. A register is a label on a service without tasks. The clients' observations form one history per
 * register.
 */
final class RegisterClients implements AutoCloseable {

    private static final int REGISTERS = 3;
    private static final int CLIENTS = 4;
    private static final long OPERATION_INTERVAL_NANOS = 10_000_000;
    private static final String LABEL = "value";
    private static final long INITIAL_VALUE = 0;

    private final Map<String, Queue<RegisterOperation>> histories = new ConcurrentHashMap<>();
    private final AtomicLong lastValue = new AtomicLong(INITIAL_VALUE);
    private final List<Thread> clients = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final List<String> registers = new ArrayList<>();
    private volatile boolean stopped;

    private final ClusterHarness cluster;

    private RegisterClients(ClusterHarness cluster) {
        this.cluster = cluster;
    }

    static RegisterClients start(ClusterHarness cluster, String id) {
        RegisterClients group = new RegisterClients(cluster);
        for (int i = 0; i < REGISTERS; i++) {
            String register = "register-" + i + "-" + id;
            cluster.control().create(withValue(Specs.service(register, "steered:1", 0), INITIAL_VALUE));
            group.registers.add(register);
            group.histories.put(register, new ConcurrentLinkedQueue<>());
        }
        for (int client = 0; client < CLIENTS; client++) {
            group.clients.add(group.start(cluster.managers(), client, new Random(id.hashCode() + client)));
        }
        return group;
    }

    private Thread start(List<ManagerNode> managers, int client, Random random) {
        List<ManagerNode> ordered = new ArrayList<>(managers);
        Collections.rotate(ordered, client);
        List<Path> sockets = ordered.stream().map(ManagerNode::socket).toList();
        return Thread.ofVirtual().name("register-client-" + client).start(() -> {
            try {
                while (!stopped) {
                    // Use a new client each time: a reused one would avoid a manager that had failed.
                    runOperation(MureClient.local(sockets), client, registers.get(random.nextInt(REGISTERS)),
                            random.nextInt(3) == 0);
                    LockSupport.parkNanos(OPERATION_INTERVAL_NANOS);
                }
            } catch (Throwable e) {
                failures.add(e);
            }
        });
    }

    private void runOperation(MureClient control, int client, String register, boolean write) {
        long invoked = System.nanoTime();
        if (write) {
            new CompareAndSwap(client, register, invoked).run(control);
        } else {
            long observed = value(control.service(register).getSpec());
            record(register, client, new RegisterOperation.Read(observed), invoked, System.nanoTime());
        }
    }

    /** One compare-and-swap: reads the register, then conditionally writes the next value. */
    private final class CompareAndSwap implements UnaryOperator<ServiceSpec> {
        private final int client;
        private final String register;
        private final long next = lastValue.incrementAndGet();
        private final long readInvoked;
        private long observed;
        private Optional<Long> writeInvoked = Optional.empty();

        private CompareAndSwap(int client, String register, long readInvoked) {
            this.client = client;
            this.register = register;
            this.readInvoked = readInvoked;
        }

        @Override
        public ServiceSpec apply(ServiceSpec current) {
            observed = value(current);
            long now = System.nanoTime();
            record(register, client, new RegisterOperation.Read(observed), readInvoked, now);
            writeInvoked = Optional.of(now);
            return withValue(current, next);
        }

        void run(MureClient control) {
            try {
                control.update(register, this);
                recordWrite(new RegisterOperation.Swap(observed, next, true), System.nanoTime());
            } catch (StatusRuntimeException e) {
                switch (e.getStatus().getCode()) {
                    case ABORTED -> recordWrite(new RegisterOperation.Rejected(observed), System.nanoTime());
                    // No manager responded in time, so the outcome is unknown.
                    case UNAVAILABLE, UNKNOWN ->
                            recordWrite(new RegisterOperation.Swap(observed, next, false), Long.MAX_VALUE);
                    default -> throw e;
                }
            }
        }

        private void recordWrite(RegisterOperation.Call call, long returned) {
            writeInvoked.ifPresent(invoked -> record(register, client, call, invoked, returned));
        }
    }

    private void record(String register, int client, RegisterOperation.Call call, long invoked, long returned) {
        Optional.ofNullable(histories.get(register)).orElseThrow()
                .add(new RegisterOperation(client, call, invoked, returned));
    }

    /**
     * Stops the clients and asserts that the history of each register is linearizable. Returns the total number of
     * operations.
     */
    int assertLinearizable() {
        close();
        registers.forEach(cluster.control()::remove);
        assertThat(failures).as("failures of clients").isEmpty();
        histories.forEach((register, history) -> {
            assertThat(history).as("history of %s", register).isNotEmpty();
            assertThat(Linearizability.violation(List.copyOf(history), INITIAL_VALUE)).as("violations in %s", register)
                    .isEmpty();
        });
        return histories.values().stream().mapToInt(Queue::size).sum();
    }

    private static ServiceSpec withValue(ServiceSpec spec, long value) {
        return spec.toBuilder().clearLabels()
                .addLabels(Label.newBuilder().setKey(LABEL).setValue(Long.toString(value))).build();
    }

    private static long value(ServiceSpec spec) {
        return Long.parseLong(spec.getLabels(0).getValue());
    }

    @Override
    public void close() {
        stopped = true;
        try {
            for (Thread client : clients) {
                client.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
