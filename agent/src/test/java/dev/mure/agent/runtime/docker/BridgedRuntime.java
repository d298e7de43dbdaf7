package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/**
 * JUnit extension that starts an engine with a bridge network per test class, and opens a runtime with a new node scope
 * per test.
 */
final class BridgedRuntime
        implements
            BeforeAllCallback,
            TestInstancePreConstructCallback,
            AfterEachCallback,
            AfterAllCallback {

    private Optional<PrivateEngine> engine = Optional.empty();
    private Optional<DockerRuntime> runtime = Optional.empty();
    private NodeScope scope = newNode();

    PrivateEngine engine() {
        return engine.orElseThrow();
    }

    DockerRuntime runtime() {
        return runtime.orElseThrow();
    }

    NodeScope scope() {
        return scope;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        engine = Optional.of(PrivateEngine.startWithBridgeOrSkip());
    }

    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext test, ExtensionContext context) {
        scope = newNode();
        runtime = Optional.of(new DockerRuntime(engine().address()));
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        for (ExistingContainer existing : runtime().listContainers(scope)) {
            runtime().remove(existing.container());
        }
        runtime().close();
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        if (engine.isPresent()) {
            engine.get().stop();
        }
    }

    private static NodeScope newNode() {
        return new NodeScope("cluster-" + UUID.randomUUID(), "node-1");
    }
}
