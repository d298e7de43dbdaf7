package dev.mure.agent.runtime;

import dev.mure.v1.GenericResource;
import dev.mure.v1.Label;
import java.nio.file.Path;
import java.util.List;

/**
 * What runs the containers.
 *
 * @param runtime
 *            `docker` or `process`
 * @param version
 *            of the container engine; of Mure itself for processes
 * @param support
 *            what it makes of a task's spec
 * @param data
 *            directories with the images that it pulls and what containers write; none if they are not on this machine, or it pulls no images
 * @param portsAtStart
 *            whether a task can be reached only at ports that were published when it started
 * @param resources
 *            what its administrator has declared to it
 * @param swarmNodeId
 *            which node of a Docker Swarm it is; empty if it is in none
 * @param labels
 *            from the engine's configuration, sorted by key
 */
public record RuntimeDescription(String runtime, String version, SpecSupport support, List<Path> data,
        boolean portsAtStart, List<GenericResource> resources, String swarmNodeId, List<Label> labels) {

    public RuntimeDescription {
        data = List.copyOf(data);
        resources = List.copyOf(resources);
        labels = List.copyOf(labels);
    }

    /** One that pulls no images. */
    public RuntimeDescription(String runtime, String version, SpecSupport support, boolean portsAtStart) {
        this(runtime, version, support, List.of(), portsAtStart, List.of(), "", List.of());
    }
}
