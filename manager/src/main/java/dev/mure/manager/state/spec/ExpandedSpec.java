package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.ContainerSettings;
import dev.mure.spec.SpecTemplates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GenericResource;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OneOff;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Expands the per-task templates in a spec, such as {@code --hostname web-{{.Task.Slot}}}. As in Docker, templates are
 * allowed in the values of environment variables, the host name and mounts.
 */
public final class ExpandedSpec {

    private ExpandedSpec() {}

    /** Returns a task's expanded spec; an empty spec if its service no longer exists. */
    public static TaskSpec of(ClusterState state, Task task) {
        TaskSpec spec = state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .orElseGet(TaskSpec::getDefaultInstance);
        TaskSpec expanded = withPrintableHostname(SpecTemplates.mapValues(spec, text -> expand(state, task, text)));
        return task.getGenericResourcesCount() == 0
                ? expanded
                : withResources(expanded, task.getGenericResourcesList());
    }

    /** Returns a task's expanded host name; empty if its spec sets none. */
    public static String hostname(ClusterState state, Task task) {
        String hostname = state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getContainer().getHostname()).orElse("");
        return ContainerSettings.hostname(expand(state, task, hostname));
    }

    /** Follows the expansion, because a template can insert a label's value. */
    private static TaskSpec withPrintableHostname(TaskSpec spec) {
        String hostname = ContainerSettings.hostname(spec.getContainer().getHostname());
        return hostname.equals(spec.getContainer().getHostname())
                ? spec
                : spec.toBuilder().setContainer(spec.getContainer().toBuilder().setHostname(hostname)).build();
    }

    /**
     * Adds the assigned generic resources to the environment, as Docker does: {@code DOCKER_RESOURCE_GPU=UUID1,UUID2},
     * or the count for discrete resources.
     */
    private static TaskSpec withResources(TaskSpec spec, List<GenericResource> resources) {
        Map<String, String> byKind = new TreeMap<>();
        for (GenericResource resource : resources) {
            if (resource.hasNamedResourceSpec()) {
                byKind.merge(resource.getNamedResourceSpec().getKind(), resource.getNamedResourceSpec().getValue(),
                        (joined, name) -> joined + ',' + name);
            } else {
                byKind.put(resource.getDiscreteResourceSpec().getKind(),
                        Long.toString(resource.getDiscreteResourceSpec().getValue()));
            }
        }
        TaskSpec.Builder builder = spec.toBuilder();
        byKind.forEach((kind, value) -> builder.getContainerBuilder()
                .addEnv("DOCKER_RESOURCE_" + kind.toUpperCase(Locale.ROOT) + '=' + value));
        return builder.build();
    }

    /** Expands one value of a spec for a task; returns it unchanged if the template cannot be expanded. */
    public static String expand(ClusterState state, Task task, String text) {
        if (!TaskTemplate.isTemplated(text)) {
            return text;
        }
        return expand(state, state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance), task, text);
    }

    /** Expands one value for a task of a service that need not exist yet. */
    public static String expand(ClusterState state, Service owner, Task task, String text) {
        Service service = owner;
        int slot = task.getSlot();
        if (service.hasOneOff()) {
            OneOff run = service.getOneOff();
            slot = run.getSlot();
            service = Service.newBuilder().setId(run.getServiceId()).setName(run.getServiceName())
                    .addAllLabels(run.getServiceLabelsList()).build();
        }
        NodeDescription node = nodeDescription(state, task);
        try {
            return TaskTemplate.renderValue(text, new TaskTemplate.Task(service.getId(), service.getName(),
                    SpecTemplates.toLabelMap(service.getLabelsList()),
                    new TaskTemplate.Node(task.getNodeId(), nodeHostname(state, task), node.getOs(),
                            node.getArchitecture()),
                    task.getId(), TaskName.of(state, task), slot));
        } catch (IllegalArgumentException e) {
            return text;
        }
    }

    private static NodeDescription nodeDescription(ClusterState state, Task task) {
        return state.node(task.getNodeId()).map(Node::getDescription).orElseGet(NodeDescription::getDefaultInstance);
    }

    /** Returns the value that a task's templates get for the node's host name. */
    public static String nodeHostname(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(Revision::getHostnameIsNodeName)
                .flatMap(_ -> state.node(task.getNodeId()))
                .map(Node::getName)
                .orElseGet(() -> nodeDescription(state, task).getHostname());
    }

    /**
     * True if a new revision's templates get the node's name as the host name. A service whose templates already got
     * the host's own name keeps getting it, because data may be stored under that name.
     *
     * @param previous the preceding revision
     */
    public static boolean hostnameIsNodeName(Optional<Revision> previous, TaskSpec newSpec) {
        return usesHostname(newSpec) && previous.filter(revision -> usesHostname(revision.getTask()))
                .map(Revision::getHostnameIsNodeName).orElse(true);
    }

    private static boolean usesHostname(TaskSpec spec) {
        return hasTemplateFiles(spec.getContainer())
                || SpecTemplates.values(spec.getContainer()).anyMatch(value -> TaskTemplate.isTemplated(value)
                        && value.contains(".Hostname"));
    }

    /** True if a value of a spec depends on the task's slot. */
    public static boolean usesSlot(String value) {
        return value.contains(".Slot") && TaskTemplate.isTemplated(value);
    }

    /** True if any secret or config of the container is a template that is expanded per task. */
    public static boolean hasTemplateFiles(ContainerSpec container) {
        return container.getSecretsList().stream().anyMatch(secret -> !secret.getTemplateDriver().isEmpty())
                || container.getConfigsList().stream().anyMatch(config -> !config.getTemplateDriver().isEmpty());
    }
}
