package dev.mure.features;

import com.google.protobuf.Message;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Names the options of a task spec that a container runtime may reject, by their paths: {@code container.read_only}.
 * Agents report the options that they reject, and get no task that uses one.
 */
public final class RuntimeOptions {

    /** The fields that a runtime ignores if it does not implement them. It rejects every other field. */
    public static final Set<String> IGNORABLE = Set.of("container.image", "container.labels", "container.command",
            "container.args", "container.hostname", "container.env", "container.dir", "container.user",
            "container.stop_signal", "container.stop_grace_period", "container.health", "resources.limits.nano_cpus",
            "resources.limits.memory_bytes");

    /** Isolation from all networks, which is one value of a field. */
    public static final String NO_NETWORK = "networks.target=none";

    private RuntimeOptions() {}

    /** Returns the options that a spec sets, including the nested ones. */
    public static Set<String> usedBy(TaskSpec spec) {
        Set<String> used = new TreeSet<>();
        addSetFields("container.", spec.getContainer(), used);
        addSetFields("resources.limits.", spec.getResources().getLimits(), used);
        addSetFields("resources.", spec.getResources().toBuilder().clearLimits().clearReservations().build(), used);
        if (spec.hasLogDriver()) {
            used.add("log_driver");
        }
        if (spec.getNetworksList().stream().anyMatch(network -> network.getTarget().equals("none"))) {
            used.add(NO_NETWORK);
        }
        return used;
    }

    private static void addSetFields(String prefix, Message message, Set<String> used) {
        message.getAllFields().forEach((field, value) -> {
            String name = prefix + field.getName();
            if (IGNORABLE.contains(name)) {
                return;
            }
            used.add(name);
            for (Object element : value instanceof List<?> list ? list : List.of(value)) {
                if (element instanceof Message nested) {
                    addSetFields(name + '.', nested, used);
                }
            }
        });
    }
}
