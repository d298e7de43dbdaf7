package dev.mure.manager.planning.scheduler;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings the services that share local volumes, directly or through other services, to one node before any of them has
 * data. A group has one slot of each: the first, or for a volume that is named after its slot, those with that number.
 * Services that a deployment has yet to create count too. An instance serves one round of the scheduler.
 */
public final class VolumeGroups {

    private record Member(VolumeClient client, SlotKey slot, List<String> volumes) {}

    private static final class Group {
        final List<Member> members = new ArrayList<>();
        /** The nodes that fit all members; computed when the first one is placed. */
        @Nullable Set<String> nodeIds;
    }

    private final ClusterState state;
    private final DataLocator data;
    private final BindLocator binds;
    private final List<NodeCapacity> nodes;
    /** The groups by slot number and service id. */
    private final Map<Integer, Map<String, Group>> groups = new HashMap<>();
    /** Listed on first use, because that visits every service. */
    private @Nullable List<VolumeClient> clients;

    VolumeGroups(ClusterState state, DataLocator data, List<NodeCapacity> nodes) {
        this.state = state;
        this.data = data;
        this.binds = new BindLocator(state);
        this.nodes = nodes;
    }

    /**
     * Returns a warning for each group that shares one of the new volumes, and fits on no node.
     *
     * @param stack that of the request; the services of others are not named, because a deployer may not see them
     */
    public static List<String> warnings(ClusterState state, Set<String> newVolumes, Optional<String> stack) {
        VolumeGroups groups = new VolumeGroups(state, new DataLocator(state),
                ClusterCapacity.candidates(state).stream().map(node -> NodeCapacity.of(state, node)).toList());
        List<String> warnings = new ArrayList<>();
        for (Group group : new LinkedHashSet<>(groups.findGroups(1).values())) {
            List<String> shared = membersByVolume(group.members).entrySet().stream()
                    .filter(volume -> volume.getValue().size() > 1).map(Map.Entry::getKey).filter(newVolumes::contains)
                    .toList();
            if (!shared.isEmpty() && groups.nodesThatFit(group).isEmpty()) {
                List<String> names = group.members.stream().map(member -> member.client().service())
                        .map(service -> stack.isEmpty() || StackLabel.belongsTo(service.getLabelsList(), stack.get())
                                ? service.getName()
                                : "services outside the stack")
                        .distinct().sorted().toList();
                warnings.add("no node fits all of " + String.join(", ", names) + ", so they may get separate copies of"
                        + " volume " + String.join(", ", shared) + ", or wait for it: let their constraints,"
                        + " reservations and other data allow one node, or use network storage");
            }
        }
        return warnings;
    }

    /** Moves the tasks of each group up to its first one, so that no other task takes the room that they need. */
    List<Task> together(List<Task> queue) {
        List<List<Task>> batches = new ArrayList<>();
        Map<Group, List<Task>> batchByGroup = new HashMap<>();
        for (Task task : queue) {
            List<Task> batch = groupOf(task).map(group -> batchByGroup.computeIfAbsent(group, _ -> new ArrayList<>()))
                    .orElseGet(ArrayList::new);
            if (batch.isEmpty()) {
                batches.add(batch);
            }
            batch.add(task);
        }
        return batches.stream().flatMap(List::stream).toList();
    }

    /** Returns the nodes that fit the task's whole group; empty if it has no group, or there is no such node. */
    Set<String> preferredNodes(Task task) {
        return groupOf(task).map(this::nodesThatFit).orElse(Set.of());
    }

    /** Lets the rest of the task's group follow a placement that is not in the state yet. */
    void recordPlacement(Task task, String nodeId) {
        groupOf(task).ifPresent(group -> nodesThatFit(group).retainAll(Set.of(nodeId)));
    }

    private Optional<Group> groupOf(Task task) {
        for (String volume : LocalVolumes.of(state, task)) {
            if (task.getOnlyNodeId().isEmpty() && data.recordedNodeId(volume, VolumeRecords.slotOf(task)).isEmpty()) {
                return Optional.ofNullable(
                        groups.computeIfAbsent(task.getSlot(), this::findGroups).get(task.getServiceId()));
            }
        }
        return Optional.empty();
    }

    /** Returns the groups of several members with this slot number, by service id. */
    private Map<String, Group> findGroups(int slot) {
        List<Member> members = members(slot);
        Map<String, List<Member>> unvisited = membersByVolume(members);
        Map<String, Group> byService = new LinkedHashMap<>();
        for (Member first : members) {
            Group group = new Group();
            Deque<Member> reached = new ArrayDeque<>(List.of(first));
            while (!reached.isEmpty()) {
                Member member = reached.remove();
                if (byService.putIfAbsent(member.slot().getServiceId(), group) == null) {
                    group.members.add(member);
                    for (String volume : member.volumes()) {
                        reached.addAll(Objects.requireNonNullElse(unvisited.remove(volume), List.of()));
                    }
                }
            }
        }
        byService.values().removeIf(group -> group.members.size() == 1);
        return byService;
    }

    private List<Member> members(int slot) {
        if (clients == null) {
            clients = VolumeClient.all(state);
        }
        List<Member> members = new ArrayList<>();
        for (VolumeClient client : clients) {
            if (slot <= client.replicas()) {
                members.add(new Member(client,
                        SlotKey.newBuilder().setServiceId(client.service().getId()).setSlot(slot).build(),
                        client.firstMountedBy(state, slot).stream().map(Mount::getSource).distinct().toList()));
            }
        }
        return members;
    }

    private static Map<String, List<Member>> membersByVolume(List<Member> members) {
        Map<String, List<Member>> byVolume = new TreeMap<>();
        for (Member member : members) {
            for (String volume : member.volumes()) {
                byVolume.computeIfAbsent(volume, _ -> new ArrayList<>()).add(member);
            }
        }
        return byVolume;
    }

    private Set<String> nodesThatFit(Group group) {
        if (group.nodeIds == null) {
            List<NodeCapacity> remaining = new ArrayList<>(nodes.stream().map(NodeCapacity::copy).toList());
            for (Member member : group.members) {
                Optional<String> settled = nodeOf(member);
                if (settled.isPresent()) {
                    remaining.removeIf(node -> !node.node().getId().equals(settled.get()));
                } else {
                    remaining = reserve(member, remaining);
                }
            }
            group.nodeIds = new HashSet<>(remaining.stream().map(node -> node.node().getId()).toList());
        }
        return group.nodeIds;
    }

    /** Returns the node on which the member has data, or is about to. */
    private Optional<String> nodeOf(Member member) {
        for (String volume : member.volumes()) {
            Optional<String> recorded = data.recordedNodeId(volume, member.slot());
            if (recorded.isPresent()) {
                return recorded;
            }
        }
        return liveTasks(member).reversed().stream()
                .filter(task -> !Collections.disjoint(LocalVolumes.of(state, task), member.volumes()))
                .map(Task::getNodeId).findFirst();
    }

    /** Reserves room for the member on each node that accepts it, and returns those nodes. */
    private List<NodeCapacity> reserve(Member member, List<NodeCapacity> candidates) {
        // The networks of a service that does not exist yet have no ids.
        TaskRequirements required = TaskRequirements
                .of(state, Optional.of(member.client().service()), member.client().revision(), "", "")
                .withoutNetworks();
        List<Task> replaced = liveTasks(member);
        List<Task> slot = state.tasksOfSlot(member.slot().getServiceId(), member.slot().getSlot());
        Predicate<String> hasPaths =
                binds.suitableNodes(member.client().service(), member.client().task(), member.slot().getSlot());
        List<NodeCapacity> accepting = new ArrayList<>();
        for (NodeCapacity node : candidates) {
            String nodeId = node.node().getId();
            ResourceDemand takenOver = Stream.concat(slot.stream().filter(node::holds),
                    replaced.stream().filter(task -> task.getNodeId().equals(nodeId)))
                    .map(state::demandOf).findFirst().orElse(ResourceDemand.NONE);
            if (member.volumes().stream().allMatch(volume -> data.admitsNewUser(volume, nodeId))
                    && hasPaths.test(nodeId) && node.findFailure(required, takenOver).isEmpty()) {
                List<NetworkAddress> _ = node.reserve(required, takenOver);
                accepting.add(node);
            }
        }
        return accepting;
    }

    private List<Task> liveTasks(Member member) {
        return state.tasksOfSlot(member.slot().getServiceId(), member.slot().getSlot()).stream()
                .filter(task -> TaskStates.isLive(task) && !EffectiveTaskState.isLost(state, task)).toList();
    }
}
