package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.ImageVolumes;
import dev.mure.manager.planning.storage.location.LocalVolumes;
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
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Refuses a client's request that would start a service on an empty volume although data is expected there: the volume
 * replaces one with data, is external but missing, or has its data on a node that the constraints exclude.
 *
 * @param specs the services for which the request may start tasks
 * @param deployment true if the specs are those of a stack's file
 */
public record EmptyStarts(List<ServiceSpec> specs, boolean deployment) {

    /** A service as the request makes it, and as it is stored. */
    private record Change(VolumeClient next, Optional<VolumeClient> stored) {}

    /** Another volume at the target of a writable one. The sources are expanded. */
    private record Replacement(Change change, String oldVolume, Mount mount) {

        boolean isIntended() {
            return change.next.task().getPlacement().getVolumesElsewhere()
                    || change.stored.filter(old -> !old.service().hasGlobal() && old.replicas() == 0).isPresent();
        }

        boolean hasSameVolumes(Replacement other) {
            return oldVolume.equals(other.oldVolume) && mount.getSource().equals(other.mount.getSource());
        }
    }

    /** Returns the volumes for which the nodes must be queried, beside {@link VolumeAdoption#unknownVolumes}. */
    public Set<String> replacedVolumes(ClusterState state) {
        return replacements(state, changes(state)).stream().filter(replacement -> !replacement.isIntended())
                .map(Replacement::oldVolume).collect(Collectors.toSet());
    }

    /** Extends the request's decision by the check. Its own rejections come first. */
    public <R> Decision<R> extend(Decision<R> decision, VolumeSurvey survey) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            List<Change> changes = changes(pending);
            // Another request may have claimed a volume since the query.
            Set<String> unknown = VolumeAdoption.unknownVolumes(pending, specs);
            unknown.retainAll(survey.volumes());
            checkReplacements(pending, replacements(pending, changes), unknown, survey);
            for (Change change : changes) {
                checkFirstStarts(pending, change, unknown, survey);
            }
            return result;
        };
    }

    private List<Change> changes(ClusterState state) {
        return specs.stream().map(spec -> new Change(VolumeClient.of(state, spec), state.serviceByName(spec.getName())
                .flatMap(service -> state.currentRevision(service).map(stored -> new VolumeClient(service, stored)))))
                .toList();
    }

    private static List<Replacement> replacements(ClusterState state, List<Change> changes) {
        List<Replacement> replacements = new ArrayList<>();
        for (Change change : changes) {
            if (change.stored.isEmpty()) {
                continue;
            }
            VolumeClient stored = change.stored.get();
            Map<String, List<Mount>> next = volumesByTarget(state, change.next);
            volumesByTarget(state, stored).forEach((target, oldMounts) -> {
                List<Mount> newMounts = next.getOrDefault(target, List.of());
                for (int slot = 0; slot < Math.min(oldMounts.size(), newMounts.size()); slot++) {
                    Mount old = oldMounts.get(slot);
                    Mount mount = newMounts.get(slot);
                    // With driver options, a new name may well lead to existing data.
                    if (!old.getSource().equals(mount.getSource()) && !hasDriverOptions(mount)
                            && !LocalVolumes.isInMemory(old) && !stored.isDisposable(state, old)) {
                        replacements.add(new Replacement(change, old.getSource(), mount));
                    }
                }
            });
        }
        return replacements;
    }

    /** A target has a mount for each slot if its volume is named after the slot. */
    private static Map<String, List<Mount>> volumesByTarget(ClusterState state, VolumeClient client) {
        return client.writableMounts(state).stream().filter(mount -> mount.getType() == Mount.Type.VOLUME)
                .collect(Collectors.groupingBy(ImageVolumes::target, TreeMap::new, Collectors.toList()));
    }

    private static boolean hasDriverOptions(Mount mount) {
        return mount.getVolumeOptions().getDriverConfig().getOptionsCount() > 0;
    }

    private static void checkReplacements(ClusterState state, List<Replacement> replacements, Set<String> unknown,
            VolumeSurvey survey) throws RejectedException {
        for (Replacement replacement : replacements) {
            String volume = replacement.mount.getSource();
            // A job or a sidecar follows the database that was stopped for the change.
            if (!unknown.contains(volume) || survey.copiesOf(volume).stream().anyMatch(Copy::hasData)
                    || replacements.stream()
                            .anyMatch(other -> other.isIntended() && other.hasSameVolumes(replacement))) {
                continue;
            }
            Optional<String> holder = nodeWithData(state, replacement.oldVolume, survey);
            if (holder.isPresent()) {
                VolumeClient client = replacement.change.next;
                boolean scalable = !client.service().hasGlobal() && !client.service().hasJob();
                throw refusal(client, "would get the new, empty volume " + volume + " at "
                        + replacement.mount.getTarget() + " in place of " + replacement.oldVolume
                        + ", which has data on " + holder.get() + ": mount " + replacement.oldVolume + " there",
                        scalable ? "run 'mure service scale " + client.name() + "=0' first, or " : "");
            }
        }
    }

    /** A node that does not respond has the data that its record names. */
    private static Optional<String> nodeWithData(ClusterState state, String volume, VolumeSurvey survey) {
        Stream<String> silent = ExcludedCopies.recordWithHolders(state, volume).stream()
                .flatMap(record -> record.getVolume().getHoldersList().stream())
                .filter(holder -> !holder.getOutdated() && !holder.getDeleting()).map(VolumeHolder::getNodeId)
                .filter(survey.silentNodeIds()::contains).map(id -> VolumeMoves.nodeName(state, id));
        return Stream.concat(survey.copiesOf(volume).stream().filter(Copy::hasData).map(copy -> copy.node().getName()),
                silent).findFirst();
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
            if (client.isDisposable(state, mount)) {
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
                throw refusal(client, "would start without the data that volume " + volume + " has on " + node
                        + ", because its constraints exclude that node: allow " + node
                        + ", or give the volume another name", "");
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
        if (declared || !survey.copiesOf(volume).isEmpty()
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

    private static RejectedException refusal(VolumeClient client, String problem, String alternative) {
        boolean inStack = StackLabel.stackOf(client.service().getLabelsList()).isPresent();
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + client.name() + ' '
                + problem + ". To start empty on purpose, " + alternative + "add "
                + (inStack ? "'x-mure: {volume-elsewhere: true}'" : "--volume-elsewhere")
                + " (with Docker's client: the service label " + VolumeElsewhereLabel.KEY + "=true)");
    }
}
