package dev.mure.agent.runtime;

import dev.mure.agent.files.TaskFile;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeTakeover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Describes the container to create for a task.
 *
 * @param slot the replica number, starting at 1
 * @param imageDigest {@code sha256:…}; pins the image in the spec's repository, overriding the tag
 * @param files the spec's secrets and configs, with their content
 * @param login credentials for the image's registry; empty to use the node's own
 * @param endpointPorts the container ports that the agent connects to: for published ports, domains and probes
 * @param attachments the attachments to the spec's networks
 * @param name the container's human-readable name
 * @param attached the input and terminal of a one-off task's client; empty for other tasks
 */
public record ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
        TaskSpec task, Optional<String> imageDigest, List<TaskFile> files, Optional<StoredLogin> login,
        List<IngressPort> endpointPorts, NetworkAttachments attachments, String name, Optional<TaskCommand> attached,
        VolumeTakeover takeover) {

    public ContainerRequest {
        files = List.copyOf(files);
        endpointPorts = List.copyOf(endpointPorts);
    }

    /** Creates a request for a container that is named after its slot. */
    public ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
            TaskSpec task, Optional<String> imageDigest, List<TaskFile> files, Optional<StoredLogin> login,
            List<IngressPort> endpointPorts, NetworkAttachments attachments) {
        this(taskId, serviceId, serviceName, revision, slot, task, imageDigest, files, login, endpointPorts,
                attachments, nameOf(serviceName, slot, taskId), Optional.empty(), VolumeTakeover.getDefaultInstance());
    }

    /** Creates a request without secrets, configs, published ports, networks or registry credentials of its own. */
    public ContainerRequest(String taskId, String serviceId, String serviceName, long revision, int slot,
            TaskSpec task, Optional<String> imageDigest) {
        this(taskId, serviceId, serviceName, revision, slot, task, imageDigest, List.of(), Optional.empty(),
                List.of(), NetworkAttachments.NONE);
    }

    /** Returns the full name of a task in a slot. */
    public static String nameOf(String serviceName, int slot, String taskId) {
        return serviceName + "." + slot + "." + taskId;
    }

    /** Returns a copy with another container spec. */
    public ContainerRequest withSpec(ContainerSpec container) {
        return new ContainerRequest(taskId, serviceId, serviceName, revision, slot,
                task.toBuilder().setContainer(container).build(), imageDigest, files, login, endpointPorts,
                attachments, name, attached, takeover);
    }

    /** Returns a copy whose endpoint ports include this TCP port. */
    public ContainerRequest withEndpointPort(int target) {
        List<IngressPort> ports = new ArrayList<>(endpointPorts);
        if (ports.stream()
                .noneMatch(port -> port.getTargetPort() == target && port.getProtocol() != PortConfig.Protocol.UDP)) {
            ports.add(IngressPort.newBuilder().setTargetPort(target).setProtocol(PortConfig.Protocol.TCP).build());
        }
        return new ContainerRequest(taskId, serviceId, serviceName, revision, slot, task, imageDigest, files, login,
                ports, attachments, name, attached, takeover);
    }

    public ContainerRequest withoutLogDriver() {
        return new ContainerRequest(taskId, serviceId, serviceName, revision, slot,
                task.toBuilder().clearLogDriver().build(), imageDigest, files, login, endpointPorts, attachments, name,
                attached, takeover);
    }

    /** Returns the task's container spec. */
    public ContainerSpec spec() {
        return task.getContainer();
    }
}
