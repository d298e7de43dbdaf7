package dev.mure.manager.planning;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.StackWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the services whose mounts may have become, or ceased to be, exclusive. That depends on more than their tasks: on
 * their own settings, on the surveys of their paths, and on the other services of their stacks.
 */
final class ExclusivityChanges {

    private final ClusterState before;
    private final ClusterState after;
    private final SortedSet<String> serviceIds = new TreeSet<>();

    private ExclusivityChanges(ClusterState before, ClusterState after) {
        this.before = before;
        this.after = after;
    }

    static SortedSet<String> serviceIds(ClusterState before, StateDelta delta, ClusterState after) {
        ExclusivityChanges changes = new ExclusivityChanges(before, after);
        delta.services().forEach(changes::compareService);
        delta.objects().forEach(changes::compareStack);
        return changes.serviceIds;
    }

    private void compareService(String id) {
        Service old = before.service(id).orElseGet(Service::getDefaultInstance);
        Service next = after.service(id).orElseGet(Service::getDefaultInstance);
        if (old.getRemoved() || next.getRemoved()) {
            // Its tasks fence their shared storage until they have terminated.
            before.revisionsOf(id).stream().flatMap(revision -> StackWriters.writtenMounts(revision.getTask()))
                    .map(Mount::getSource).distinct().flatMap(source -> StackWriters.mounting(after, source))
                    .forEach(other -> serviceIds.add(other.getId()));
        }
        List<String> oldSources = sources(before, old);
        List<String> sources = sources(after, next);
        if (oldSources.isEmpty() && sources.isEmpty()) {
            return;
        }
        boolean sameMembership =
                old.getLabelsList().equals(next.getLabelsList()) && old.getRemoved() == next.getRemoved();
        if (!sameMembership || old.getRevision() != next.getRevision() || !oldSources.equals(sources)) {
            StackLabel.stackOf(old.getLabelsList()).ifPresent(stack -> addMembers(stack, oldSources));
            StackLabel.stackOf(next.getLabelsList()).ifPresent(stack -> addMembers(stack, sources));
            serviceIds.add(id);
        } else if (!old.getEndpoint().equals(next.getEndpoint()) || !ShareVolumes.of(old).equals(ShareVolumes.of(next))
                || !records(before, id).equals(records(after, id))) {
            serviceIds.add(id);
        }
    }

    private void compareStack(String id) {
        NamedObject old = before.object(id).orElseGet(NamedObject::getDefaultInstance);
        NamedObject next = after.object(id).orElseGet(NamedObject::getDefaultInstance);
        if (!old.hasStack() && !next.hasStack()) {
            return;
        }
        String stack = next.hasStack() ? next.getName() : old.getName();
        Set<Map.Entry<String, Mount>> oldWrites = pendingWrites(old);
        Set<Map.Entry<String, Mount>> writes = pendingWrites(next);
        addMembers(stack, Stream.concat(oldWrites.stream(), writes.stream())
                .filter(write -> oldWrites.contains(write) != writes.contains(write))
                .map(write -> write.getValue().getSource()).toList());
        if (!old.getStack().getPathSurvey().equals(next.getStack().getPathSurvey())) {
            after.services().stream().filter(service -> StackLabel.belongsTo(service.getLabelsList(), stack)
                    && !sources(after, service).isEmpty()).forEach(service -> serviceIds.add(service.getId()));
        }
    }

    private void addMembers(String stack, List<String> sources) {
        sources.stream().flatMap(source -> StackWriters.members(after, stack, source))
                .forEach(member -> serviceIds.add(member.getId()));
    }

    private static List<String> sources(ClusterState state, Service service) {
        return state.currentRevision(service).map(Revision::getTask)
                .filter(task -> task.getContainer().getMountsCount() > 0)
                .map(task -> StackWriters.writtenMounts(task).map(Mount::getSource).toList()).orElse(List.of());
    }

    /** Returns what the managers have recorded in a service's revisions about its data. */
    private static List<Object> records(ClusterState state, String serviceId) {
        List<Object> records = new ArrayList<>();
        for (Revision revision : state.revisionsOf(serviceId)) {
            records.add(revision.getImageDetails().getVolumesList());
            records.add(revision.getBindRecord().getSurvey());
            records.add(revision.getReplicasShareData());
        }
        return records;
    }

    private static Set<Map.Entry<String, Mount>> pendingWrites(NamedObject stack) {
        return StackWriters.pendingSpecs(stack).flatMap(
                spec -> StackWriters.writtenMounts(spec.getTask()).map(mount -> Map.entry(spec.getName(), mount)))
                .collect(Collectors.toSet());
    }
}
