package dev.mure.manager.planning;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the services whose mounts may need another class, or have got one, and those that may have been waiting for a
 * twin. The classes depend on a service's own settings, on its image and paths, and on the other writers of its data.
 */
final class MountClassChanges {

    private final ClusterState before;
    private final ClusterState after;
    private final NavigableSet<String> serviceIds = new TreeSet<>();

    private MountClassChanges(ClusterState before, ClusterState after) {
        this.before = before;
        this.after = after;
    }

    static NavigableSet<String> serviceIds(ClusterState before, StateDelta delta, ClusterState after) {
        MountClassChanges changes = new MountClassChanges(before, after);
        delta.services().forEach(changes::compareService);
        delta.objects().forEach(changes::compareStack);
        Stream.concat(delta.tasks().stream(), delta.removedTasks().keySet().stream())
                .flatMap(id -> before.task(id).stream()).filter(changes::mayHaveLeftItsData)
                .forEach(changes::addRivals);
        return changes.serviceIds;
    }

    private void compareService(String id) {
        Service old = before.service(id).orElseGet(Service::getDefaultInstance);
        Service next = after.service(id).orElseGet(Service::getDefaultInstance);
        List<String> sources = Stream.concat(before.revisionsOf(id).stream(), after.revisionsOf(id).stream())
                .map(Revision::getTask).filter(task -> task.getContainer().getMountsCount() > 0)
                .flatMap(MountWriters::writtenMounts).map(Mount::getSource).distinct().toList();
        if (sources.isEmpty()) {
            return;
        }
        // The tasks of a removed service fence their shared storage until they have terminated.
        if (old.getRemoved() || next.getRemoved() || !old.getLabelsList().equals(next.getLabelsList())
                || old.getRevision() != next.getRevision() || !classes(before, id).equals(classes(after, id))) {
            sources.stream().flatMap(source -> MountWriters.mounting(after, source))
                    .forEach(writer -> serviceIds.add(writer.getId()));
        } else if (!records(before, id).equals(records(after, id))) {
            serviceIds.add(id);
        }
    }

    private boolean mayHaveLeftItsData(Task old) {
        return !TaskStates.isTerminal(old) && after.task(old.getId())
                .filter(task -> !TaskStates.isTerminal(task) && task.getNodeId().equals(old.getNodeId())
                        && task.getDesired().getState() == old.getDesired().getState())
                .isEmpty();
    }

    private void addRivals(Task task) {
        Revision revision =
                before.revision(task.getServiceId(), task.getRevision()).orElseGet(Revision::getDefaultInstance);
        if (revision.getMountClassesCount() > 0) {
            MountWriters.writtenMounts(revision.getTask())
                    .flatMap(mount -> MountWriters.mounting(after, mount.getSource())).map(Service::getId)
                    .filter(id -> sharesWithTwin(classes(after, id)) || (!id.equals(task.getServiceId())
                            && (hasExclusive(revision.getMountClassesList()) || hasExclusive(classes(after, id)))))
                    .forEach(serviceIds::add);
        }
    }

    private static boolean sharesWithTwin(List<MountClass> classes) {
        return classes.stream().anyMatch(found -> found.getReason() == MountClass.Reason.SERVICES_SHARE);
    }

    private static boolean hasExclusive(List<MountClass> classes) {
        return classes.stream().anyMatch(found -> found.getKind() == MountClass.Kind.EXCLUSIVE);
    }

    private void compareStack(String id) {
        NamedObject old = before.object(id).orElseGet(NamedObject::getDefaultInstance);
        NamedObject next = after.object(id).orElseGet(NamedObject::getDefaultInstance);
        if (!old.hasStack() && !next.hasStack()) {
            return;
        }
        String stack = next.hasStack() ? next.getName() : old.getName();
        Set<Map.Entry<String, ContainerSpec>> oldWriters = pendingWriters(old);
        Set<Map.Entry<String, ContainerSpec>> writers = pendingWriters(next);
        Stream.concat(oldWriters.stream(), writers.stream())
                .filter(writer -> oldWriters.contains(writer) != writers.contains(writer))
                .flatMap(writer -> writer.getValue().getMountsList().stream())
                .flatMap(mount -> MountWriters.members(after, stack, mount.getSource()))
                .forEach(member -> serviceIds.add(member.getId()));
        if (!old.getStack().getPathSurvey().equals(next.getStack().getPathSurvey())
                || !MountWriters.omittedServices(old).toList().equals(MountWriters.omittedServices(next).toList())) {
            after.services().stream().filter(service -> StackLabel.belongsTo(service.getLabelsList(), stack)
                    && !classes(after, service.getId()).isEmpty()).forEach(service -> serviceIds.add(service.getId()));
        }
    }

    private static List<MountClass> classes(ClusterState state, String serviceId) {
        return state.revisionsOf(serviceId).stream().flatMap(revision -> revision.getMountClassesList().stream())
                .toList();
    }

    /** Returns what the managers have recorded in a service's revisions about its image and paths. */
    private static List<Object> records(ClusterState state, String serviceId) {
        List<Object> records = new ArrayList<>();
        for (Revision revision : state.revisionsOf(serviceId)) {
            records.add(List.of(revision.hasStableAt(), revision.hasImageDetails(), revision.getImageDetails()));
            records.add(revision.getBindRecord().getSurvey());
        }
        return records;
    }

    private static Set<Map.Entry<String, ContainerSpec>> pendingWriters(NamedObject stack) {
        return MountWriters.pendingSpecs(stack).filter(spec -> spec.getTask().getContainer().getMountsCount() > 0)
                .map(spec -> Map.entry(spec.getName(), spec.getTask().getContainer())).collect(Collectors.toSet());
    }
}
