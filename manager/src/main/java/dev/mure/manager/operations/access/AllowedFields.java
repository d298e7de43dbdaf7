package dev.mure.manager.operations.access;

import com.google.common.collect.Iterables;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.PortScopes;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.IngressPort;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The fields of a service that a deployer may change. Every other field is denied, including one that is added to the
 * schema later, even to a message whose other fields are all listed.
 */
public final class AllowedFields {

    private static final Map<Descriptor, Set<String>> ALLOWED = Map.of(
            ServiceSpec.getDescriptor(), Set.of("max_unavailable"),
            TaskSpec.getDescriptor(), Set.of("primary_command", "unhealthy_action"),
            ContainerSpec.getDescriptor(), Set.of("image", "pushed_image", "command", "args", "env"),
            LifecycleHook.getDescriptor(), Set.of("command", "dir", "env"),
            ReplicatedMode.getDescriptor(), Set.of("replicas"),
            ReplicatedJobMode.getDescriptor(), Set.of("max_concurrent", "total_completions"),
            HealthConfig.getDescriptor(),
            Set.of("test", "interval", "timeout", "start_period", "start_interval", "retries"),
            HealthProbe.getDescriptor(), Set.of("port", "http_path", "http_host"),
            UpdateConfig.getDescriptor(),
            Set.of("parallelism", "delay", "failure_action", "monitor", "max_failure_ratio", "order", "min_healthy",
                    "start_deadline", "progress_deadline", "canary", "canary_wait", "pause_after", "shares",
                    "no_judge"));

    private AllowedFields() {}

    /** Returns the paths of the fields that differ and may not, in the schema's order. */
    static List<String> deniedChanges(ServiceSpec before, ServiceSpec after) {
        List<String> denied = new ArrayList<>();
        compare("", before, after, denied);
        return denied;
    }

    /**
     * Returns the first spec with the two restrictions that a deployer may add, as far as the second spec has them: a
     * port that is open only for IPv4, and no restart after a successful exit.
     */
    static ServiceSpec withRestrictions(ServiceSpec spec, ServiceSpec restricted) {
        ServiceSpec.Builder result = spec.toBuilder();
        for (int i = 0; i < spec.getEndpoint().getPortsCount(); i++) {
            IngressPort port = spec.getEndpoint().getPorts(i);
            IngressPort ipv4 = port.toBuilder().setOnlyAt(PortScopes.ALL_IPV4).build();
            if (port.getOnlyAt().isEmpty() && restricted.getEndpoint().getPortsList().contains(ipv4)) {
                result.getEndpointBuilder().setPorts(i, ipv4);
            }
        }
        if (spec.getTask().getRestart().getCondition() == RestartPolicy.Condition.ANY
                && restricted.getTask().getRestart().getCondition() == RestartPolicy.Condition.ON_FAILURE) {
            result.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
        }
        return result.build();
    }

    private static void compare(String prefix, Message before, Message after, List<String> denied) {
        Descriptor type = before.getDescriptorForType();
        if (!before.getUnknownFields().equals(after.getUnknownFields())) {
            denied.add(prefix + "(unknown field)");
        }
        for (FieldDescriptor field : type.getFields()) {
            boolean samePresence = !field.hasPresence() || before.hasField(field) == after.hasField(field);
            boolean sameValue = before.getField(field).equals(after.getField(field));
            if ((sameValue && samePresence) || ALLOWED.getOrDefault(type, Set.of()).contains(field.getName())) {
                continue;
            }
            if (after instanceof TaskSpec task && field.getNumber() == TaskSpec.PRE_STOP_FIELD_NUMBER) {
                compareHooks(prefix + field.getName() + '.', (TaskSpec) before, task, denied);
                continue;
            }
            boolean switchesCase = !samePresence && field.getContainingOneof() != null;
            if (!sameValue && !switchesCase && before.getField(field) instanceof Message part && hasSettings(part)) {
                compare(prefix + field.getName() + '.', part, (Message) after.getField(field), denied);
            } else {
                denied.add(prefix + field.getName());
            }
        }
    }

    /** Hooks may come, go and move, but those with denied fields must keep them. */
    private static void compareHooks(String prefix, TaskSpec before, TaskSpec after, List<String> denied) {
        List<LifecycleHook> old = restrictedHooks(before);
        List<LifecycleHook> changed = restrictedHooks(after);
        LifecycleHook none = LifecycleHook.getDefaultInstance();
        List<String> paths = new ArrayList<>();
        for (int i = 0; i < Math.max(old.size(), changed.size()); i++) {
            compare(prefix, Iterables.get(old, i, none), Iterables.get(changed, i, none), paths);
        }
        paths.stream().distinct().forEach(denied::add);
    }

    private static List<LifecycleHook> restrictedHooks(TaskSpec task) {
        return task.getPreStopList().stream().filter(hook -> {
            List<String> denied = new ArrayList<>();
            compare("", LifecycleHook.getDefaultInstance(), hook, denied);
            return !denied.isEmpty();
        }).toList();
    }

    /** False for a message that users see as one value, such as a duration. */
    private static boolean hasSettings(Message message) {
        return message.getDescriptorForType().getFile().getPackage().equals("mure.v1");
    }

    /** Denies a part of a request in which any field is set but the given ones. */
    public static void requireOnly(String subject, Message message, String... fields) throws RejectedException {
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            if (!List.of(fields).contains(field.getName())) {
                throw subject.isEmpty()
                        ? DeployPolicy.needsAdmin("", List.of(field.getName()))
                        : DeployPolicy.needsAdmin(subject + field.getName());
            }
        }
        if (!message.getUnknownFields().asMap().isEmpty()) {
            throw DeployPolicy.needsAdmin(subject + "(unknown field)");
        }
    }
}
