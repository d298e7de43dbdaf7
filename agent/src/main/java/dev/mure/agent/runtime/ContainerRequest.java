package dev.mure.agent.runtime;

import dev.mure.agent.files.TaskFile;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * The container that a task asks for.
 *
 * @param slot
 *            number of the replica, from 1
 * @param imageDigest
 *            `sha256:…`: exactly this image of the spec's repository instead of what the tag says
 * @param files
 *            the secrets and configs of the spec, with their content
 * @param login
 *            for the image's registry; empty: the node's own
 * @param endpointPorts
 *            those of its own at which other nodes pass on connections to it
 * @param attachments
 *            to the networks of the spec
 * @param name
 *            of the container, for people
 */
public record ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
        TaskSpec task, Optional<String> imageDigest, List<TaskFile> files, Optional<StoredLogin> login,
        List<IngressPort> endpointPorts, NetworkAttachments attachments, String name) {

    public ContainerRequest {
        files = List.copyOf(files);
        endpointPorts = List.copyOf(endpointPorts);
    }

    /** One that is named by its slot. */
    public ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
            TaskSpec task, Optional<String> imageDigest, List<TaskFile> files, Optional<StoredLogin> login,
            List<IngressPort> endpointPorts, NetworkAttachments attachments) {
        this(taskId, serviceId, serviceName, revision, slot, task, imageDigest, files, login, endpointPorts,
                attachments, nameOf(serviceName, slot, taskId));
    }

    /** One without secrets, configs, published ports and networks that needs no login but the node's own. */
    public ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
            TaskSpec task, Optional<String> imageDigest) {
        this(taskId, serviceId, serviceName, revision, slot, task, imageDigest, List.of(), Optional.empty(),
                List.of(), NetworkAttachments.NONE);
    }

    /** Returns the full name of a task in a slot. */
    public static String nameOf(String serviceName, int slot, String taskId) {
        return serviceName + "." + slot + "." + taskId;
    }

    /** The same with another container. */
    public ContainerRequest with(ContainerSpec container) {
        return new ContainerRequest(taskId, serviceId, serviceName, revision, slot,
                task.toBuilder().setContainer(container).build(), imageDigest, files, login, endpointPorts,
                attachments, name);
    }

    /** What the container is made of. */
    public ContainerSpec spec() {
        return task.getContainer();
    }
}
