package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.ReleasedSources;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.storage.location.VolumeSurvey.Copy;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathUse;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Refuses a {@link Departure} after which a target with content would start empty.
 *
 * @param deployment true if the request has all services of a stack
 */
record DepartureCheck(ClusterState state, VolumeSurvey volumes, PathCopies paths, boolean deployment) {

    /** @param after the services once the request has taken effect */
    void check(List<Departure> departures, Supplier<PlannedServices> after) throws RejectedException {
        // A job or a sidecar follows the database that was stopped for the change.
        List<Departure> intended = departures.stream().filter(Departure::isIntended).toList();
        for (Departure departure : departures) {
            List<String> holders = intended.stream().anyMatch(departure::isLike) ? List.of() : holders(departure);
            if (!holders.isEmpty() && !findsContent(departure, holders)
                    && !staysInUse(departure, holders, after.get())) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service "
                        + departure.next().name() + ' '
                        + describe(departure, VolumeMoves.nodeName(state, holders.getFirst()))
                        + ". To start empty on purpose, run '" + consent(departure) + "' first");
            }
        }
    }

    /** Returns the ids of the nodes that have content in the old mount. One that does not respond counts. */
    private List<String> holders(Departure departure) {
        String source = departure.old().getSource();
        if (!Departure.isPath(departure.old())) {
            return volumeHolders(source);
        }
        PathCopies known = PathCopies.of(state, departure.stored().service());
        return usedNodes(departure).filter(id -> paths.on(id, source).or(() -> known.on(id, source))
                .filter(copy -> copy.getFile() || copy.getKind() == PathCopy.Kind.SPECIAL).isEmpty()
                && !paths.lacksContent(id, source)).toList();
    }

    private List<String> volumeHolders(String volume) {
        Stream<String> silent = ExcludedCopies.recordWithHolders(state, volume).stream()
                .flatMap(record -> record.getVolume().getHoldersList().stream())
                .filter(holder -> !holder.getOutdated() && !holder.getDeleting()).map(VolumeHolder::getNodeId)
                .filter(volumes.silentNodeIds()::contains);
        return Stream.concat(volumes.copiesOf(volume).stream().filter(Copy::hasData).map(copy -> copy.node().getId()),
                silent).toList();
    }

    /** Returns the nodes on which the service has started with the directory, and may still run. */
    private Stream<String> usedNodes(Departure departure) {
        String serviceId = departure.stored().service().getId();
        String source = departure.old().getSource();
        Stream<String> recorded = BindRecords.of(state, serviceId).getUsesList().stream()
                .filter(use -> use.getPath().equals(source)).map(PathUse::getNodeId);
        Stream<String> ofTasks = state.tasksOfService(serviceId).stream()
                .filter(task -> TaskStates.hasStarted(task) && MountWriters.writtenMounts(ExpandedSpec.of(state, task))
                        .anyMatch(mount -> BindSources.normalize(mount.getSource()).equals(source)))
                .map(Task::getNodeId);
        return Stream.concat(recorded, ofTasks).distinct()
                .filter(id -> state.node(id).filter(departure.stored()::mayRunOn).isPresent());
    }

    private boolean findsContent(Departure departure, List<String> holders) {
        Mount mount = departure.replacement().orElse(null);
        if (mount == null) {
            return false;
        }
        if (!Departure.isPath(mount)) {
            // With driver options, a new name may well lead to existing data.
            return mount.getVolumeOptions().getDriverConfig().getOptionsCount() > 0 || !LocalVolumes.isLocal(mount)
                    || VolumeMoves.active(state, mount.getSource()).isPresent()
                    || !volumeHolders(mount.getSource()).isEmpty();
        }
        return MountKind.of(mount.toBuilder().setReadOnly(false).build()) == MountKind.HOST_PATH
                || state.nodes().stream().filter(departure.next()::mayRunOn).map(Node::getId)
                        .anyMatch(id -> (departure.keepsSource() && holders.contains(id))
                                || (paths.on(id, mount.getSource()).isPresent()
                                        && !paths.lacksContent(id, mount.getSource())));
    }

    private boolean staysInUse(Departure departure, List<String> holders, PlannedServices after) {
        Mount old = departure.old();
        boolean anywhere = MountedData.isSameOnAllNodes(state, departure.stored().service(), old);
        return mayLeaveToOthers(departure) && after.mounting(old.getSource()).stream()
                .filter(other -> !other.name().equals(departure.next().name()) && other.keepsRunning())
                .filter(other -> anywhere
                        || holders.stream().flatMap(id -> state.node(id).stream()).anyMatch(other::mayRunOn))
                .flatMap(other -> MountWriters.writtenMounts(other.task()))
                .anyMatch(mount -> MountWriters.haveSameSource(mount, old) && departure.isAtSameTarget(mount));
    }

    /**
     * A sidecar is no reason to give its database an empty volume. Neither is a service that Docker's client has yet to
     * send, because that one's change would be refused.
     */
    private boolean mayLeaveToOthers(Departure departure) {
        VolumeClient stored = departure.stored();
        return departure.replacement().isEmpty()
                || (!departure.keepsSource() && !stored.isExclusive(state, departure.old())
                        && (deployment || StackLabel.stackOf(stored.service().getLabelsList()).isEmpty()));
    }

    private static String describe(Departure departure, String node) {
        String old = departure.old().getSource();
        if (departure.keepsSource()) {
            return "would start without the data that " + old + " has on " + node + ", because its constraints exclude"
                    + " that node: allow " + node + ", or copy the directory to a node that they allow";
        }
        String instead = departure.replacement()
                .map(mount -> (Departure.isPath(mount) ? "the empty directory " : "the new, empty volume ")
                        + mount.getSource())
                .orElse("nothing");
        return "would get " + instead + " at " + departure.old().getTarget() + " in place of " + old
                + ", which has data on " + node + ": mount " + old + " there";
    }

    /** Offers only what holds for one change, unlike {@code volume-elsewhere}. */
    private static String consent(Departure departure) {
        return ReleasedSources.needsRelease(departure.stored().service())
                ? "mure volume release --service " + departure.next().name() + ' '
                        + ShellQuoting.quote(departure.old().getSource())
                : "mure service scale " + departure.next().name() + "=0";
    }
}
