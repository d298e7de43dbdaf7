package dev.mure.it;

import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Lab;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.Network;
import dev.mure.testkit.FailureLogs;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * One cluster for all tests of a class: its own, or one that it hands on to the next class. A failure says where the processes' logs are
 * kept, and shows their last lines.
 */
public final class SharedCluster
        implements
            BeforeAllCallback,
            BeforeEachCallback,
            AfterAllCallback,
            TestExecutionExceptionHandler {

    /** What is handed on; one node is a manager and an agent. */
    private static final ClusterShape COMMON = new ClusterShape(3, 2, true).withElectionTimeout(Lab.ELECTION_TIMEOUT);

    private final ClusterShape shape;
    private final Supplier<AgentRuntime> runtime;
    private final Supplier<? extends Network> network;
    private final boolean handedOn;
    private @Nullable LocalCluster cluster;
    private boolean failed;

    private SharedCluster(ClusterShape shape, Supplier<AgentRuntime> runtime, Supplier<? extends Network> network,
            boolean handedOn) {
        this.shape = shape;
        this.runtime = runtime;
        this.network = network;
        this.handedOn = handedOn;
    }

    /**
     * Three managers and three agents, for classes that change nothing but services and hurt nothing but processes: they use it one after
     * the other, and each finds it without services.
     */
    public static SharedCluster handedOn() {
        return new SharedCluster(COMMON, AgentRuntime.Processes::new, Network.Loopback::new, true);
    }

    public static SharedCluster ofProcesses(ClusterShape shape) {
        return ofProcesses(shape, Network.Loopback::new);
    }

    public static SharedCluster ofProcesses(ClusterShape shape, Supplier<? extends Network> network) {
        return own(shape, AgentRuntime.Processes::new, network);
    }

    static SharedCluster ofDocker(ClusterShape shape, Supplier<Path> socket) {
        return of(shape, () -> new AgentRuntime.Docker(socket.get()));
    }

    static SharedCluster of(ClusterShape shape, Supplier<AgentRuntime> runtime) {
        return own(shape, runtime, Network.Loopback::new);
    }

    /** Of agents with an engine each, on hosts of their own. */
    public static SharedCluster of(ClusterShape shape, Supplier<AgentRuntime> runtime,
            Supplier<? extends Network> network) {
        return own(shape, runtime, network);
    }

    private static SharedCluster own(ClusterShape shape, Supplier<AgentRuntime> runtime,
            Supplier<? extends Network> network) {
        return new SharedCluster(shape.withElectionTimeout(Lab.ELECTION_TIMEOUT), runtime, network, false);
    }

    public LocalCluster get() {
        return Objects.requireNonNull(cluster);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        LocalCluster left = handedOn ? left(context).clusters.poll() : null;
        cluster = left == null ? LocalCluster.start(shape, runtime.get(), network.get()) : left;
        TestImages.addTo(cluster);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        get().restore();
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        failed = true;
        FailureLogs.attach(get(), context, failure);
        throw failure;
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (cluster == null) {
            return;
        }
        boolean reusable = false;
        try {
            if (handedOn && !failed) {
                cluster.clear();
                reusable = true;
            }
        } finally {
            if (reusable) {
                left(context).clusters.add(cluster);
            } else {
                cluster.close();
            }
        }
    }

    private static Left left(ExtensionContext context) {
        return context.getRoot().getStore(ExtensionContext.Namespace.create(SharedCluster.class))
                .computeIfAbsent(Left.class);
    }

    /** Clusters that nobody uses at the moment. JUnit closes it when all tests are over. */
    static final class Left implements AutoCloseable {

        private final Queue<LocalCluster> clusters = new ConcurrentLinkedQueue<>();

        @Override
        public void close() {
            clusters.forEach(LocalCluster::close);
        }
    }
}
