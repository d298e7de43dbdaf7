package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeTakeover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a task the anonymous volumes of an earlier one. They are mounted by name, so the engine no longer deletes them
 * with the container, and a label says that the agent has to.
 */
record TakenOverVolumes(EngineConnection engine) {

    private static final Logger log = LoggerFactory.getLogger(TakenOverVolumes.class);

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    /** Deleting takes as long as the volume has files. */
    private static final Duration DELETE_TIMEOUT = Duration.ofMinutes(10);

    /** Returns the volumes that a container has taken over. */
    static List<String> of(InspectContainerResponse container) {
        String names = Objects.requireNonNullElse(container.getConfig().getLabels(), Map.<String, String>of())
                .getOrDefault(ContainerLabels.TAKEN_OVER_VOLUMES, "");
        return Stream.of(names.split(",")).filter(EngineVolumes::isAnonymous).toList();
    }

    /** Returns the request with mounts of the earlier task's volumes, as far as its container still exists. */
    ContainerRequest addTo(ContainerRequest request, NodeScope scope, ImageName image)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        VolumeTakeover takeover = request.takeover();
        if (takeover.getPathsCount() == 0) {
            return request;
        }
        List<Container> earlier = engine.call("list containers", QUERY_TIMEOUT, docker -> docker.listContainersCmd()
                .withShowAll(true).withLabelFilter(ContainerLabels.forTask(scope, takeover.getTaskId())).exec());
        if (earlier.isEmpty()) {
            return request;
        }
        InspectImageResponse next = engine.call("inspect image " + image.reference(), QUERY_TIMEOUT,
                docker -> docker.inspectImageCmd(image.reference()).exec());
        List<String> paths = Objects.equals(next.getId(), earlier.getFirst().getImageId())
                ? takeover.getPathsList()
                : takeover.getLastingPathsList();
        ContainerSpec.Builder spec = request.spec().toBuilder();
        List<String> names = new ArrayList<>();
        for (ContainerMount mount : earlier.getFirst().getMounts()) {
            if (mount.getName() != null && EngineVolumes.isAnonymous(mount.getName())
                    && paths.contains(mount.getDestination())) {
                spec.addMountsBuilder().setType(Mount.Type.VOLUME).setSource(mount.getName())
                        .setTarget(mount.getDestination());
                names.add(mount.getName());
            }
        }
        if (!names.isEmpty()) {
            spec.addLabelsBuilder().setKey(ContainerLabels.TAKEN_OVER_VOLUMES).setValue(String.join(",", names));
        }
        return request.withSpec(spec.build());
    }

    /** The engine refuses to delete a volume that another container has, whose removal then does it. */
    void removeUnused(List<String> names) throws ContainerRuntimeException, InterruptedException {
        for (String name : names) {
            try {
                engine.run("delete volume " + name, DELETE_TIMEOUT, docker -> docker.removeVolumeCmd(name).exec());
            } catch (EngineApiException e) {
                log.debug("Volume {} stays", name, e);
            }
        }
    }
}
