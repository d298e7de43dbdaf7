package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.storage.location.Twins;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@linkplain Twins twin} that writes the data of a service's mount, which is exclusive for at least one of them.
 *
 * @param theirs the twin's mount
 */
record SecondWriter(VolumeClient client, Mount mount, VolumeClient twin, Mount theirs) {

    /** Returns a twin that the service did not meet before the request. */
    static Optional<SecondWriter> introduced(PlannedServices before, PlannedServices after, VolumeClient client) {
        return find(after, client).filter(second -> before.named(client.name()).stream()
                .flatMap(stored -> find(before, stored)).noneMatch(second::hasSameParties)).findFirst();
    }

    private static Stream<SecondWriter> find(PlannedServices services, VolumeClient client) {
        return MountWriters.writtenMounts(client.task())
                .filter(mount -> client.keepsRunning() && !MountWriters.isPerService(mount))
                .flatMap(mount -> services.mounting(mount.getSource()).stream()
                        .filter(other -> !other.name().equals(client.name()) && other.keepsRunning()
                                && Twins.haveSameProgram(client.revision(), other.revision()))
                        .flatMap(other -> MountWriters.writtenMounts(other.task())
                                .filter(theirs -> MountWriters.haveSameSource(mount, theirs))
                                .map(theirs -> new SecondWriter(client, mount, other, theirs))))
                .filter(second -> second.allowsOneWriter(services.state()) && second.hasSameData(services.state()));
    }

    private boolean hasSameParties(SecondWriter other) {
        return twin.name().equals(other.twin.name()) && MountWriters.haveSameSource(mount, other.mount);
    }

    private boolean allowsOneWriter(ClusterState state) {
        return isExclusive(state, client, mount) || isExclusive(state, twin, theirs);
    }

    /** While an image is unknown, its task waits at the start gate instead, where it gets known. */
    private static boolean isExclusive(ClusterState state, VolumeClient client, Mount mount) {
        return MountClasses.surelyExclusiveTargets(client.mountClasses(state)).contains(mount.getTarget());
    }

    /** A task goes where its data is, so a node that both may use is enough. */
    private boolean hasSameData(ClusterState state) {
        return MountedData.isSameOnAllNodes(state, client.service(), mount)
                || !Collections.disjoint(nodesOf(state, client), nodesOf(state, twin));
    }

    /** Returns the nodes on which the service may stay or, if it has none yet, on which it may start. */
    private static Set<Node> nodesOf(ClusterState state, VolumeClient client) {
        Set<Node> used = state.tasksOfService(client.service().getId()).stream().filter(TaskStates::isLive)
                .flatMap(task -> state.node(task.getNodeId()).stream()).filter(client::mayRunOn)
                .collect(Collectors.toSet());
        return used.isEmpty() || client.service().hasGlobal()
                ? state.nodes().stream().filter(client::mayRunOn).collect(Collectors.toSet())
                : used;
    }

    /** True if no service that is yet to arrive in the stack can resolve the conflict. */
    boolean isBeyond(ClusterState state, String stack) {
        return !StackLabel.belongsTo(twin.service().getLabelsList(), stack) && isExclusive(state, twin, theirs);
    }

    /** A deployer may not see the services of other stacks. */
    private String describeTwin() {
        return StackLabel.stackOf(twin.service().getLabelsList())
                .filter(stack -> !StackLabel.belongsTo(client.service().getLabelsList(), stack))
                .map(stack -> "a service of stack " + stack).orElse("service " + twin.name());
    }

    /** Returns the refusal, up to the words that say "on purpose" in the client's syntax. */
    String describe() {
        boolean path = mount.getType() == Mount.Type.BIND;
        return (path ? "bind source " : "volume ") + mount.getSource() + " allows one writer, but "
                + describeTwin() + " would write it with the same program: give one of them another "
                + (path ? "path" : "volume") + ", or remove it; to share it on purpose, in both services ";
    }
}
