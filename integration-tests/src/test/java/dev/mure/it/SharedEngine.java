package dev.mure.it;

import dev.mure.it.docker.DockerEngine;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JUnit extension that provides one container engine for all tests of a class. Skips the class if no engine is
 * available, unless one is required.
 */
public final class SharedEngine implements ExecutionCondition, BeforeAllCallback, AfterAllCallback {

    private static final Logger log = LoggerFactory.getLogger(SharedEngine.class);

    private final DockerEngine.Trait[] traits;
    private @Nullable DockerEngine engine;

    public SharedEngine(DockerEngine.Trait... traits) {
        this.traits = traits.clone();
    }

    public DockerEngine get() {
        return Objects.requireNonNull(engine);
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Optional<String> missing = DockerEngine.unavailableReason();
        if (missing.isEmpty() || DockerEngine.isRequired() || context.getTestMethod().isPresent()) {
            return ConditionEvaluationResult.enabled("an engine can be had, or has to be");
        }
        log.warn("{} is skipped: {}", context.getDisplayName(), missing.get());
        return ConditionEvaluationResult.disabled(missing.get());
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        engine = DockerEngine.start(traits);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (engine != null) {
            engine.close();
        }
    }
}
