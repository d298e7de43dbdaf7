package dev.mure.manager.planning.storage.location;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the <em>partners</em> of a service: the other services of its stack that write one of its mounts at the same
 * target in another role, as a site's workers do. A deployment under way counts as finished.
 */
final class Partners {

    private Partners() {}

    static Stream<ContainerSpec> of(ClusterState state, Service service, ContainerSpec own, Mount mount) {
        Optional<String> stack = StackLabel.stackOf(service.getLabelsList());
        if (stack.isEmpty() || MountWriters.isPerService(mount)) {
            return Stream.empty();
        }
        Map<String, ContainerSpec> others = new HashMap<>();
        MountWriters.members(state, stack.get(), mount.getSource())
                .filter(other -> !other.hasJob() && !other.getRemoved())
                .forEach(other -> state.currentRevision(other)
                        .ifPresent(current -> others.put(other.getName(), current.getTask().getContainer())));
        state.objectNamed(NamedObject.KindCase.STACK, stack.get()).ifPresent(record -> {
            MountWriters.pendingSpecs(record)
                    .forEach(spec -> others.put(spec.getName(), spec.getTask().getContainer()));
            MountWriters.omittedServices(record).forEach(others::remove);
        });
        others.remove(service.getName());
        return others.values().stream().filter(other -> writes(other, mount) && hasOtherRole(own, other));
    }

    private static boolean writes(ContainerSpec container, Mount mount) {
        return container.getMountsList().stream().anyMatch(other -> !other.getReadOnly()
                && MountWriters.haveSameSource(other, mount)
                && MountTarget.of(other.getTarget()).equals(MountTarget.of(mount.getTarget())));
    }

    /** An image of another repository brings its own command. */
    private static boolean hasOtherRole(ContainerSpec own, ContainerSpec other) {
        return !own.getCommandList().equals(other.getCommandList()) || !own.getArgsList().equals(other.getArgsList())
                || !Set.copyOf(own.getEnvList()).equals(Set.copyOf(other.getEnvList()))
                || !Twins.haveSameRepository(own, other);
    }
}
