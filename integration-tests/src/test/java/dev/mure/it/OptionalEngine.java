package dev.mure.it;

import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.AgentRuntime;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a container engine for a test class if one is available; otherwise tasks run as plain processes. */
public final class OptionalEngine implements BeforeAllCallback, AfterAllCallback {

    private static final Logger log = LoggerFactory.getLogger(OptionalEngine.class);

    private Optional<DockerEngine> engine = Optional.empty();

    public AgentRuntime runtime() {
        return engine.<AgentRuntime>map(docker -> new AgentRuntime.Docker(docker.socket()))
                .orElseGet(AgentRuntime.Processes::new);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        Optional<String> missing = DockerEngine.unavailableReason();
        if (missing.isEmpty() || DockerEngine.isRequired()) {
            engine = Optional.of(DockerEngine.start());
        } else {
            log.warn("{} runs on processes: {}", context.getDisplayName(), missing.get());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        engine.ifPresent(DockerEngine::close);
    }
}
