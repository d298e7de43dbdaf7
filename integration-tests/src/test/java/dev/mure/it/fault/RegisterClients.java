package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.MureClient;
import dev.mure.lab.ClusterHarness;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that use a few registers while a test injects faults. Each client sends every operation to its own manager
 * first, so some keep calling a leader that was just cut off.
 */
final class RegisterClients implements AutoCloseable {

    /** The operations that the clients choose from. */
    enum Workload {
        /** Reads and compare-and-swaps, which earlier releases handle correctly too. */
        SWAPS,
        /** Also writes that change nothing, removals, creations and delayed first attempts. */
        ALL
    }

    private static final int REGISTERS = 3;
    private static final int CLIENTS = 4;
    private static final long OPERATION_INTERVAL_NANOS = 10_000_000;
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);
    /** The number of later writes of its client that overtake a delayed attempt. */
    private static final int OVERTAKING_WRITES = 3;

    private final List<Register> registers = new ArrayList<>();
    private final List<Thread> clients = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final Queue<String> secondOutcomes = new ConcurrentLinkedQueue<>();
    private final ClusterHarness cluster;
    private final Workload workload;
    private volatile boolean stopped;

    private RegisterClients(ClusterHarness cluster, Workload workload) {
        this.cluster = cluster;
        this.workload = workload;
    }

    static RegisterClients start(ClusterHarness cluster, String id, long seed, Workload workload) {
        RegisterClients group = new RegisterClients(cluster, workload);
        for (int i = 0; i < REGISTERS; i++) {
            Register register = new Register("register-" + i + "-" + id);
            Register.Client creator = new Register.Client(-1, List.of(cluster.control()));
            assertThat(register.write(creator, register.create()).response()).isPresent();
            group.registers.add(register);
        }
        for (int number = 0; number < CLIENTS; number++) {
            RandomClient client = group.new RandomClient(number, new Random(seed + number));
            group.clients.add(Thread.ofVirtual().name("register-client-" + number).start(client));
        }
        return group;
    }

    private record DecidedWrite(Register.Write write, Register.Result result) {}

    private final class RandomClient implements Runnable {
        private final int number;
        private final Random random;
        private final List<Path> sockets = new ArrayList<>();
        /** The last version seen in a read or in the response to a write; often outdated. */
        private final Map<Register, Register.Version> known = new HashMap<>();
        private final Queue<DecidedWrite> delayed = new ArrayDeque<>();

        RandomClient(int number, Random random) {
            this.number = number;
            this.random = random;
            cluster.managers().forEach(manager -> sockets.add(manager.socket()));
            Collections.rotate(sockets, number);
        }

        @Override
        public void run() {
            try {
                while (!stopped) {
                    runOperation(registers.get(random.nextInt(REGISTERS)));
                    LockSupport.parkNanos(OPERATION_INTERVAL_NANOS);
                }
            } catch (Throwable e) {
                failures.add(e);
            }
        }

        private void runOperation(Register register) {
            List<Path> othersFirst = new ArrayList<>(sockets);
            Collections.rotate(othersFirst, -1);
            Register.Client client =
                    new Register.Client(number, List.of(once(sockets.getFirst()), MureClient.local(othersFirst)));
            if (random.nextInt(3) > 0) {
                register.read(client).ifPresent(current -> known.put(register, current));
            }
            Register.Version version = known.get(register);
            if (version == null || random.nextBoolean()) {
                return;
            }
            switch (workload == Workload.ALL ? random.nextInt(10) : -1) {
                case 0 -> write(register, client, register.remove());
                case 1, 2 -> write(register, client, register.create());
                case 3 -> write(register, client, register.rewrite(version, true));
                // Without an id, a later attempt may have another outcome.
                case 4 -> register.write(client, register.rewrite(version, false));
                default -> write(register, client, register.swap(version));
            }
        }

        private void write(Register register, Register.Client client, Register.Write write) {
            Register.Result result = register.write(client, write);
            Register.versionAfter(write, result).ifPresent(version -> known.put(register, version));
            if (workload == Workload.ALL && result.isVerdict()) {
                delayed.add(new DecidedWrite(write, result));
            }
            if (delayed.size() > OVERTAKING_WRITES) {
                deliverLate(delayed.remove());
            }
        }

        /** Sends a write again after its verdict, as if that had been the verdict on a retry. */
        private void deliverLate(DecidedWrite decided) {
            Register.Result late = decided.write().attempt(once(sockets.getFirst()));
            if (late.isVerdict() && !late.equals(decided.result())) {
                secondOutcomes.add(decided.write().effect() + ": first " + decided.result() + ", then " + late);
            }
        }

        private static MureClient once(Path socket) {
            return MureClient.local(List.of(socket)).withoutRetries().withTimeout(ATTEMPT_TIMEOUT);
        }
    }

    /**
     * Stops the clients, and asserts that the history of each register is linearizable and that each request had one
     * outcome. Returns the total number of operations.
     */
    int assertLinearizable() {
        close();
        assertThat(failures).as("failures of clients").isEmpty();
        int operations = 0;
        for (Register register : registers) {
            operations += register.removeAndCheck(cluster.control());
        }
        assertThat(secondOutcomes).as("requests with two outcomes").isEmpty();
        return operations;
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
