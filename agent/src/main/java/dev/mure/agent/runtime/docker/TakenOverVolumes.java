package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineImage;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeTakeover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

    /** Returns the volumes that a container has taken over; none if the engine cannot tell. */
    List<String> of(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            String names = engine.query(QUERY_TIMEOUT).labelsOf(container.id())
                    .getOrDefault(ContainerLabels.TAKEN_OVER_VOLUMES, "");
            return Stream.of(names.split(",")).filter(EngineVolumes::isAnonymous).toList();
        } catch (EngineApiException e) {
            return List.of(); // The container is gone, or must be removed nevertheless.
        }
    }

    /** Returns the request with mounts of the earlier task's volumes, as far as its container still exists. */
    ContainerRequest addTo(ContainerRequest request, NodeScope scope, ImageName image)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        VolumeTakeover takeover = request.takeover();
        if (takeover.getPathsCount() == 0) {
            return request;
        }
        List<ListedContainer> earlier =
                engine.query(QUERY_TIMEOUT).containersWith(ContainerLabels.forTask(scope, takeover.getTaskId()));
        if (earlier.isEmpty()) {
            return request;
        }
        EngineImage next = engine.query(QUERY_TIMEOUT).image(image.reference());
        List<String> paths = next.id().equals(earlier.getFirst().imageId())
                ? takeover.getPathsList()
                : takeover.getLastingPathsList();
        ContainerSpec.Builder spec = request.spec().toBuilder();
        List<String> names = new ArrayList<>();
        for (ListedContainer.MountPoint mount : earlier.getFirst().mounts()) {
            if (EngineVolumes.isAnonymous(mount.volume())
                    && paths.contains(mount.destination())) {
                spec.addMountsBuilder().setType(Mount.Type.VOLUME).setSource(mount.volume())
                        .setTarget(mount.destination());
                names.add(mount.volume());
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
