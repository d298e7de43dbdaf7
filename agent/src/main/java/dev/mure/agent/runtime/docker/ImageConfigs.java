package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.node.registry.ImageName;
import java.time.Duration;
import java.util.Optional;

/**
 * Reads the configuration of local images.
 *
 * <p>The containerd image store does not download a layer that it has already unpacked for another image, such as a
 * pushed one. Engines before 29.1.2 then report an empty configuration (moby#51629), although they apply the real one
 * to containers.
 */
final class ImageConfigs {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(60);
    private static final int NOT_FOUND = 404;

    private final EngineConnection engine;

    ImageConfigs(EngineConnection engine) {
        this.engine = engine;
    }

    /** Returns a configuration with the entrypoint and the command that a task inherits from its image. */
    ProcessConfig forTask(ImageName image, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        // An inspection may describe another platform than the requested one.
        if (request.spec().getPlatform().isEmpty()) {
            Optional<ProcessConfig> config = engine.query(QUERY_TIMEOUT).image(image.reference()).config();
            if (config.isPresent()) {
                return config.get();
            }
        }
        return readFromTemporaryContainer(image, request);
    }

    /** The container has neither the task's name nor its labels, so that a restarted agent never adopts it. */
    private ProcessConfig readFromTemporaryContainer(ImageName image, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        String name = "mure-inspect-" + request.taskId();
        removeIfExists(name); // An earlier attempt may have been interrupted.
        try {
            String id = engine.call("create " + name, OPERATION_TIMEOUT, docker -> {
                CreateContainerCmd create = docker.createContainerCmd(image.reference()).withName(name);
                ContainerCreateRequest.configureProcess(create, request.spec());
                return create.exec().getId();
            });
            return engine.query(QUERY_TIMEOUT).container(id).config();
        } finally {
            removeIfExists(name);
        }
    }

    private void removeIfExists(String name)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try {
            engine.run("remove " + name, OPERATION_TIMEOUT,
                    docker -> docker.removeContainerCmd(name).withRemoveVolumes(true).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_FOUND) {
                throw e;
            }
        }
    }
}
