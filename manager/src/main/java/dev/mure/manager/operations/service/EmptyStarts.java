package dev.mure.manager.operations.service;

import com.google.common.base.Suppliers;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.storage.location.VolumeSurvey.Copy;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Refuses a client's request that would start a service without data that is expected: the service {@linkplain Departure
 * leaves} it, an external volume is missing, or constraints exclude the node with the data or force {@link SeparateCopies}.
 *
 * @param specs the services for which the request may start tasks
 * @param deployment true if the specs are those of a stack's file
 */
public record EmptyStarts(List<ServiceSpec> specs, boolean deployment) {

    /** A service as the request makes it, and as it is stored. */
    private record Change(VolumeClient next, Optional<VolumeClient> stored) {}

    /** Returns the volumes for which the nodes must be queried, beside {@link VolumeAdoption#unknownVolumes}. */
    public Set<String> replacedVolumes(ClusterState state) {
        return replacedSources(state, Mount.Type.VOLUME);
    }

    /** Returns the host paths for which the nodes must be queried. */
    public Set<String> replacedPaths(ClusterState state) {
        return replacedSources(state, Mount.Type.BIND);
    }

    private Set<String> replacedSources(ClusterState state, Mount.Type type) {
        return departures(state, changes(state)).stream().filter(departure -> !departure.isIntended())
                .flatMap(Departure::mounts).filter(mount -> mount.getType() == type).map(Mount::getSource)
                .filter(source -> source.startsWith("/") == (type == Mount.Type.BIND)).collect(Collectors.toSet());
    }

    /** Extends the request's decision by the check. Its own rejections come first. */
    public <R> Decision<R> extend(Decision<R> decision, VolumeSurvey survey, PathCopies paths) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            List<Change> changes = changes(pending);
            // Another request may have claimed a volume since the query.
            Set<String> unknown = VolumeAdoption.unknownVolumes(pending, specs);
            unknown.retainAll(survey.volumes());
            Supplier<PlannedServices> after = Suppliers.memoize(
                    () -> new PlannedServices(NextState.of(pending, result.mutations(), nowMillis),
                            specs.stream().findFirst().flatMap(spec -> StackLabel.stackOf(spec.getLabelsList()))
                                    .filter(_ -> deployment)));
            new DepartureCheck(pending, survey, paths, deployment).check(departures(pending, changes), after);
            for (Change change : changes) {
                checkFirstStarts(pending, change, unknown, survey);
                SeparateCopies.refuse(pending, change.stored, change.next, after);
            }
            return result;
        };
    }

    private List<Change> changes(ClusterState state) {
        return specs.stream().map(spec -> new Change(VolumeClient.of(state, spec), state.serviceByName(spec.getName())
                .flatMap(service -> state.currentRevision(service).map(stored -> new VolumeClient(service, stored)))))
                .toList();
    }

    private static List<Departure> departures(ClusterState state, List<Change> changes) {
        return changes.stream().flatMap(
                change -> change.stored.stream().flatMap(stored -> Departure.of(state, stored, change.next).stream()))
                .toList();
    }

    private void checkFirstStarts(ClusterState state, Change change, Set<String> unknown, VolumeSurvey survey)
            throws RejectedException {
        VolumeClient client = change.next;
        if (client.task().getPlacement().getVolumesElsewhere()) {
            return;
        }
        // With the new replica count, so that scaling adds no mount.
        Set<String> mounted = change.stored.stream()
                .flatMap(stored -> new VolumeClient(client.service(), stored.revision()).localMounts(state).stream())
                .map(Mount::getSource).collect(Collectors.toSet());
        for (Mount mount : client.localMounts(state)) {
            String volume = mount.getSource();
            if (client.isScratch(state, mount)) {
                continue;
            }
            if (!mounted.contains(volume) && unknown.contains(volume) && isExternal(client, mount)) {
                requireExisting(state, client, volume, survey);
            }
            List<Node> holders = unusedData(state, volume, unknown, survey);
            boolean excludedBefore = mounted.contains(volume)
                    && change.stored.filter(stored -> holders.stream().anyMatch(stored::mayRunOn)).isEmpty();
            if (!holders.isEmpty() && client.followsItsData() && holders.stream().noneMatch(client::mayRunOn)
                    && !excludedBefore) {
                String node = holders.getFirst().getName();
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + client.name()
                        + " would start without the data that volume " + volume + " has on " + node
                        + ", because its constraints exclude that node: allow " + node
                        + ", or give the volume another name");
            }
        }
    }

    /** Returns the nodes with data that no task has used. A task waits for any other data, whatever its constraints. */
    private static List<Node> unusedData(ClusterState state, String volume, Set<String> unknown, VolumeSurvey survey) {
        Optional<Node> found = ExcludedCopies.recordWithHolders(state, volume)
                .filter(record -> record.getVolume().getHoldersCount() == 1).flatMap(VolumeRecords::foundNodeId)
                .flatMap(state::node);
        return found.isEmpty() && !unknown.contains(volume)
                ? List.of()
                : Stream.concat(found.stream(), survey.copiesOf(volume).stream().filter(Copy::hasData).map(Copy::node))
                        .toList();
    }

    /**
     * Docker's client and ours both give the stack's label to every volume that is not external. Docker's sends the
     * services one by one, and an external volume with empty options, which {@code --mount-add} omits.
     */
    private boolean isExternal(VolumeClient client, Mount mount) {
        return StackLabel.stackOf(client.service().getLabelsList()).isPresent()
                && (deployment || mount.hasVolumeOptions()) && mount.getVolumeOptions().getLabelsCount() == 0
                && !mount.getVolumeOptions().hasDriverConfig();
    }

    private void requireExisting(ClusterState state, VolumeClient client, String volume, VolumeSurvey survey)
            throws RejectedException {
        boolean declared = specs.stream().flatMap(spec -> spec.getTask().getContainer().getMountsList().stream())
                .anyMatch(mount -> mount.getSource().equals(volume) && mount.getVolumeOptions().getLabelsCount() > 0);
        if (declared || !survey.copiesOf(volume).isEmpty() || !survey.silentHolders(state, volume).isEmpty()
                || state.nodes().stream().noneMatch(VolumeSurvey::includes)) {
            return;
        }
        List<String> silent =
                survey.silentNodeIds().stream().map(id -> VolumeMoves.nodeName(state, id)).sorted().toList();
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "external volume " + volume
                + " of service " + client.name() + " was found on no node"
                + (silent.isEmpty() ? "" : " (no response from " + VolumeAdoption.list(silent) + ")")
                + ": correct its name, or create it with 'docker volume create " + ShellQuoting.quote(volume)
                + "' on a node");
    }
}
