package dev.mure.manager.planning.stack;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.ServiceMessage;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Finds the volumes, ports and domains that a deployment would share with services that it leaves running although its
 * compose files omit them. The usual cause is a service that was renamed and deployed without {@code --prune}.
 */
public final class OmittedServices {

    /** A template that gives each service its own volume. */
    private static final Pattern PER_SERVICE = Pattern.compile("\\.(Service\\.(Name|ID)|Task\\.(Name|ID))");

    /**
     * One shared volume, port or domain.
     *
     * @param service the name of the service in the compose files
     * @param fatal true if the deployment must be rejected; false if a warning is enough
     */
    public record Conflict(String service, boolean fatal, String message) {}

    private OmittedServices() {}

    /**
     * Returns the conflicts of a deployment's steps.
     *
     * @param inactive the services of inactive profiles, which {@code --prune} does not remove
     */
    public static List<Conflict> conflicts(ClusterState state, List<StackStep> steps, Set<String> inactive) {
        SortedMap<String, ServiceSpec> omitted = new TreeMap<>();
        steps.stream().filter(step -> !step.hasNext() && !step.getGoes())
                .flatMap(step -> state.serviceByName(step.getServiceName()).stream())
                .filter(service -> service.hasSchedule() || !(service.hasJob() && JobRuns.isFinished(state, service)))
                .forEach(service -> omitted.put(service.getName(),
                        ResourceHandovers.currentSpec(state, service.getName())));
        List<Conflict> conflicts = new ArrayList<>();
        for (StackStep step : steps.stream().filter(StackStep::hasNext).toList()) {
            ServiceSpec current = ResourceHandovers.currentSpec(state, step.getServiceName());
            omitted.forEach((name, spec) -> {
                Pair pair = new Pair(step.getNext().getSpec(), current, name, spec, inactive.contains(name));
                pair.checkPorts(conflicts);
                pair.checkDomains(conflicts);
                pair.checkVolumes(conflicts);
            });
        }
        return conflicts;
    }

    /** A service from the compose files, with its next and current spec, paired with an omitted service. */
    private record Pair(ServiceSpec next, ServiceSpec current, String name, ServiceSpec omitted, boolean inactive) {

        /**
         * Reports shared ports. The scheduler keeps tasks with the same host port apart, so that only needs a warning;
         * any overlap with an ingress port is fatal.
         */
        void checkPorts(List<Conflict> conflicts) {
            SortedSet<HostPort> shared = ResourceHandovers.ports(next);
            shared.retainAll(ResourceHandovers.ports(omitted));
            for (HostPort port : shared) {
                boolean ingress = isIngress(next, port) || isIngress(omitted, port);
                if (ingress || !ResourceHandovers.ports(current).contains(port)) {
                    conflicts.add(new Conflict(next.getName(), ingress,
                            ServiceMessage.aboutPorts(ServiceMessage.port(port.number()) + " is already in use by "
                                    + describeOmitted())));
                }
            }
        }

        void checkDomains(List<Conflict> conflicts) {
            ResourceHandovers.domains(omitted).stream().filter(ResourceHandovers.domains(next)::contains)
                    .forEach(domain -> conflicts.add(new Conflict(next.getName(), true,
                            "domain " + domain + " is already in use by " + describeOmitted())));
        }

        void checkVolumes(List<Conflict> conflicts) {
            for (Mount mount : mounts(next)) {
                String source = mount.getSource();
                List<Mount> others =
                        mounts(omitted).stream().filter(candidate -> candidate.getSource().equals(source)).toList();
                boolean otherWrites = others.stream().anyMatch(candidate -> !candidate.getReadOnly());
                if (others.isEmpty() || (mount.getReadOnly() && !otherWrites)
                        || mounts(current).stream().anyMatch(candidate -> candidate.getSource().equals(source))) {
                    continue;
                }
                String volume = (mount.getType() == Mount.Type.BIND ? "bind mount " : "volume ") + source;
                boolean renamed = !current.hasTask() && !inactive && !mount.getReadOnly() && otherWrites
                        && image(next).hasSameRepository(image(omitted));
                conflicts.add(new Conflict(next.getName(), renamed, renamed
                        ? "would write to " + volume + " at the same time as " + describeOmitted()
                                + ", or list both services to run both"
                        : "shares " + volume + " with " + describeOmitted()));
            }
        }

        private String describeOmitted() {
            return "service " + name + (inactive
                    ? ", whose profile is not active: 'mure service rm " + name + "' removes it"
                    : ", which is in no file: deploy with --prune to remove it");
        }

        private static boolean isIngress(ServiceSpec spec, HostPort port) {
            return spec.getEndpoint().getPortsList().stream().map(HostPort::of).anyMatch(port::equals);
        }

        private static List<Mount> mounts(ServiceSpec spec) {
            return spec.getTask().getContainer().getMountsList().stream()
                    .filter(mount -> !mount.getSource().isEmpty() && !PER_SERVICE.matcher(mount.getSource()).find())
                    .toList();
        }

        private static ImageName image(ServiceSpec spec) {
            return ImageName.parse(spec.getTask().getContainer().getImage());
        }
    }
}
