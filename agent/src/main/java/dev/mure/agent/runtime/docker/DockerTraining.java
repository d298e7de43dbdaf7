package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.node.Directories;
import dev.mure.node.registry.DockerLogins;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a container's lifecycle through the Docker runtime while the JVM records an AOT cache, so that the cache has
 * that runtime's classes. The training run itself uses plain processes, because a build host may have no engine.
 */
public final class DockerTraining {

    private static final Logger log = LoggerFactory.getLogger(DockerTraining.class);

    private static final String NAME = "training";

    private DockerTraining() {}

    /** Starts the training in the background if the launcher marked this process as the one that records. */
    public static void startIfRecording() {
        if (Boolean.getBoolean("mure.recording")) {
            Thread.ofPlatform().name("docker-training").daemon().start(DockerTraining::runBestEffort);
        }
    }

    private static void runBestEffort() {
        try {
            run();
        } catch (IOException | ContainerRuntimeException | InterruptedException | RuntimeException e) {
            log.warn("Docker runtime training failed; the start-up cache will lack some of its classes", e);
        }
    }

    /** Runs the training, and returns the container that it created and removed. */
    static ContainerRef run() throws IOException, ContainerRuntimeException, InterruptedException {
        // Not the data directory, whose path may be too long for a socket.
        Path directory = Files.createTempDirectory("mure-training");
        try (TrainingEngine engine = new TrainingEngine(directory.resolve("engine.sock"));
                DockerNetworks networks = new DockerNetworks(engine.address());
                ContainerRuntime runtime = new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE,
                        directory.resolve("pulled-images"), Optional.empty())) {
            var _ = networks.list();
            return runContainer(runtime);
        } finally {
            Directories.deleteTree(directory);
        }
    }

    private static ContainerRef runContainer(ContainerRuntime runtime)
            throws ContainerRuntimeException, InterruptedException {
        NodeScope scope = new NodeScope(NAME, NAME);
        TaskSpec task = TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(NAME)).build();
        ContainerRequest request = new ContainerRequest(NAME, NAME, NAME, 1, 1, task, Optional.empty());
        runtime.ping();
        var _ = runtime.describe();
        var _ = runtime.listContainers(scope);
        ContainerRef container = runtime.prepare(scope, request, _ -> {}).container();
        var _ = runtime.start(container, List.of(), NetworkAttachments.NONE);
        StopSignal signal = runtime.stopSignal(container).orElseThrow();
        var _ = signal.disposition();
        signal.send();
        var _ = runtime.await(container);
        runtime.remove(container);
        return container;
    }
}
