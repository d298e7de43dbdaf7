package dev.mure.manager.planning.access;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.spec.host.HostAccess;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Warns about the settings through which the holder of a deploy certificate, who chooses the code, reaches a host. */
public final class HostExposure {

    private HostExposure() {}

    /** Returns the warnings for an admin who issues a deploy certificate for the stack. */
    public static List<String> warningsAtIssue(ClusterState state, String stack) {
        List<Service> services = state.services().stream()
                .filter(service -> !service.getRemoved() && StackLabel.belongsTo(service.getLabelsList(), stack))
                .sorted(Comparator.comparing(Service::getName)).toList();
        SortedMap<String, SortedSet<String>> settings = new TreeMap<>();
        for (Service service : services) {
            state.currentRevision(service).ifPresent(revision -> add(settings, service.getName(), revision.getTask()));
        }
        // A deployment in progress has yet to apply these.
        state.objectNamed(KindCase.STACK, stack).ifPresent(object -> object.getStack().getRollout().getStepsList()
                .forEach(step -> add(settings, step.getServiceName(), step.getNext().getSpec().getTask())));
        List<String> warnings = new ArrayList<>();
        if (services.isEmpty()) {
            warnings.add("stack " + stack + " has no services: an admin must deploy it before this certificate can");
        }
        state.nodes().stream().filter(node -> node.getDescription().getRuntime().equals("process")).map(Node::getName)
                .min(Comparator.naturalOrder()).ifPresent(node -> warnings.add("node " + node + " runs tasks without"
                        + " isolation: the holder of this certificate has access to each such node that the stack uses"));
        settings.forEach((service, found) -> warnings.add("service " + service + " has access to its hosts ("
                + String.join(", ", found) + "), and so has the holder of this certificate"));
        return warnings;
    }

    private static void add(Map<String, SortedSet<String>> byService, String service, TaskSpec task) {
        for (String setting : settings(task)) {
            byService.computeIfAbsent(service, _ -> new TreeSet<>()).add(setting);
        }
    }

    /** Returns a warning if the change adds access to the hosts to a stack that has a deploy certificate. */
    public static List<String> warningsAtChange(ClusterState state, ServiceSpec before, ServiceSpec after) {
        Optional<String> stack = StackLabel.stackOf(after.getLabelsList());
        List<String> holders = DeployCertificates.all(state).stream()
                .filter(certificate -> stack.equals(Optional.of(certificate.getDeployScope().getStack()))
                        && certificate.getForgetClockMillis() > state.clockMillis())
                .map(ClientCertificate::getName).distinct().sorted().toList();
        if (holders.isEmpty()) {
            return List.of();
        }
        List<String> added = settings(after.getTask());
        added.removeAll(settings(before.getTask()));
        return added.isEmpty()
                ? List.of()
                : List.of("gets access to its hosts (" + String.join(", ", added)
                        + "), and so does whoever holds the deploy certificate " + String.join(" or ", holders));
    }

    /** Includes the settings that need no {@code --host-access}. A read-only mount of a socket can still be used. */
    private static List<String> settings(TaskSpec task) {
        List<String> settings = new ArrayList<>(HostAccess.settings(task));
        for (Mount mount : task.getContainer().getMountsList()) {
            if (mount.getType() == Mount.Type.BIND) {
                settings.add((mount.getReadOnly() ? "read-only " : "") + "bind mount of " + mount.getSource());
            }
            for (Label option : mount.getVolumeOptions().getDriverConfig().getOptionsList()) {
                if (option.getKey().equals("device") && option.getValue().matches("/(?!/).*")) {
                    settings.add("volume at " + option.getValue());
                }
            }
        }
        task.getContainer().getCapabilityAddList().forEach(capability -> settings.add("capability " + capability));
        if (task.getNetworksList().stream().anyMatch(network -> network.getTarget().equals(BuiltInNetworks.HOST))) {
            settings.add("network host");
        }
        return settings;
    }
}
