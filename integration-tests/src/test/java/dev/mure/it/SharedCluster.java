package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.ManagerRoles;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import dev.mure.testkit.FailureLogs;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * JUnit extension that provides one cluster for all tests of a class: either a dedicated one, or a pooled one that the
 * next class reuses. On a failure, reports where the processes' logs are saved and shows their last lines.
 */
public final class SharedCluster
        implements
            ExecutionCondition,
            BeforeAllCallback,
            BeforeEachCallback,
            AfterAllCallback,
            TestExecutionExceptionHandler {

    /** The {@code @Order} of classes with a pooled cluster. They run first, so that the pool can be emptied early. */
    public static final int POOLED_ORDER = 0;

    /** The shape of pooled clusters; one node is both a manager and an agent. */
    private static final ClusterShape POOLED_SHAPE = new ClusterShape(3, 2, true);

    private final ClusterShape shape;
    private final Supplier<AgentRuntime> runtime;
    private final Supplier<? extends Network> network;
    private final boolean pooled;
    private final Map<String, SharedEngine> engines = new LinkedHashMap<>();
    private @Nullable ClusterHarness cluster;
    private boolean failed;

    private SharedCluster(ClusterShape shape, Supplier<AgentRuntime> runtime, Supplier<? extends Network> network,
            boolean pooled) {
        this.shape = shape;
        this.runtime = runtime;
        this.network = network;
        this.pooled = pooled;
    }

    /**
     * Returns a pooled cluster of three managers and three agents, for classes that change only services and inject
     * only process faults. Classes use the cluster one at a time, and each starts without services. Clients
     * connect to a follower: see {@link ManagerRoles}. Give the class the {@link #POOLED_ORDER}.
     */
    public static SharedCluster pooled() {
        return new SharedCluster(POOLED_SHAPE, AgentRuntime.Processes::new, Network.Loopback::new, true);
    }

    public static SharedCluster ofProcesses(ClusterShape shape) {
        return ofProcesses(shape, Network.Loopback::new);
    }

    public static SharedCluster ofProcesses(ClusterShape shape, Supplier<? extends Network> network) {
        return dedicated(shape, AgentRuntime.Processes::new, network);
    }

    public static SharedCluster ofDocker(ClusterShape shape, Supplier<Path> socket) {
        return of(shape, () -> new AgentRuntime.Docker(socket.get()));
    }

    /** Returns a dedicated cluster whose agents share this host, and each have their own {@link #engine}. */
    public static SharedCluster ofEngines(ClusterShape shape) {
        Map<String, SharedEngine> engines = new LinkedHashMap<>();
        shape.agents().forEach(agent -> engines.put(agent, new SharedEngine()));
        SharedCluster shared = of(shape, () -> {
            Map<String, Path> sockets = new LinkedHashMap<>();
            engines.forEach((agent, engine) -> sockets.put(agent, engine.get().socket()));
            return new AgentRuntime.Engines(sockets);
        });
        shared.engines.putAll(engines);
        return shared;
    }

    public static SharedCluster of(ClusterShape shape, Supplier<AgentRuntime> runtime) {
        return dedicated(shape, runtime, Network.Loopback::new);
    }

    /** Returns a dedicated cluster for agents that each have their own host and engine. */
    public static SharedCluster of(ClusterShape shape, Supplier<AgentRuntime> runtime,
            Supplier<? extends Network> network) {
        return dedicated(shape, runtime, network);
    }

    private static SharedCluster dedicated(ClusterShape shape, Supplier<AgentRuntime> runtime,
            Supplier<? extends Network> network) {
        return new SharedCluster(shape, runtime, network, false);
    }

    public ClusterHarness get() {
        return Objects.requireNonNull(cluster);
    }

    public DockerEngine engine(String agent) {
        return Objects.requireNonNull(engines.get(agent), agent).get();
    }

    public List<DockerEngine> engines() {
        return engines.values().stream().map(SharedEngine::get).toList();
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return engines.values().stream().findFirst().map(engine -> engine.evaluateExecutionCondition(context))
                .orElse(ConditionEvaluationResult.enabled("starts no engine"));
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        for (SharedEngine engine : engines.values()) {
            engine.beforeAll(context);
            // JUnit closes the store's values after afterAll, also if the cluster has failed to start or to stop.
            context.getStore(ExtensionContext.Namespace.create(this)).put(engine, engine.get());
        }
        if (!pooled) {
            // Even an idle cluster takes CPU time from the others.
            pool(context).close();
        }
        ClusterHarness idle = pooled ? pool(context).clusters.poll() : null;
        cluster = idle == null ? ClusterHarness.start(shape, runtime.get(), network.get()) : idle;
        TestImages.addTo(cluster);
        separateRoles(); // A test instance may create its client before beforeEach.
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        get().restore();
        separateRoles();
    }

    private void separateRoles() {
        if (pooled) {
            ManagerRoles.separate(get());
        }
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        failed = true;
        FailureLogs.attach(new LocalCluster(get()), context, failure);
        throw failure;
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (cluster == null) {
            return;
        }
        boolean reusable = false;
        try {
            // The leader contains these bugs, so the tests themselves may not notice them.
            for (ManagerNode manager : cluster.managers()) {
                assertThat(manager.process().log()).doesNotContain("Skipping failed");
            }
            if (pooled && !failed) {
                cluster.reset();
                reusable = true;
            }
        } finally {
            if (reusable) {
                pool(context).clusters.add(cluster);
            } else {
                cluster.close();
            }
        }
    }

    private static ClusterPool pool(ExtensionContext context) {
        return context.getRoot().getStore(ExtensionContext.Namespace.create(SharedCluster.class))
                .computeIfAbsent(ClusterPool.class);
    }

    /** Idle clusters. Closing stops them and leaves the pool usable; JUnit does so after the last test. */
    static final class ClusterPool implements AutoCloseable {

        private final Queue<ClusterHarness> clusters = new ConcurrentLinkedQueue<>();

        @Override
        public void close() {
            for (ClusterHarness idle = clusters.poll(); idle != null; idle = clusters.poll()) {
                idle.close();
            }
        }
    }
}
