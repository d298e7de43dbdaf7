package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.BackupSetting;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.ListSnapshots;
import dev.mure.v1.Node;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.SnapshotsListed;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Has agents list the snapshots in all of a volume's repositories at once. One that cannot be read hides no other. */
record SnapshotQuery(AgentQueries agents, ReconnectGrace grace, ClusterState state, Duration timeLeft) {

    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(20);

    /**
     * An agent's response for one location.
     *
     * @param error why there may be other snapshots; empty if there are none
     */
    record Listing(String readerId, SnapshotsListed listed, String error) {

        static Listing failed(String error) {
            return new Listing("", SnapshotsListed.getDefaultInstance(), error);
        }
    }

    /** @param from the only place to look in; empty for all that the cluster knows */
    List<RepositorySnapshots> list(String volume, Optional<BackupDestination> from)
            throws RejectedException, InterruptedException {
        return Objects.requireNonNull(list(List.of(volume), from).get(volume));
    }

    Map<String, List<RepositorySnapshots>> list(List<String> volumes, Optional<BackupDestination> from)
            throws RejectedException, InterruptedException {
        Map<String, List<BackupLocation>> locations = new LinkedHashMap<>();
        for (String volume : volumes) {
            RequestChecks.requireValid(() -> BackupPolicies.checkVolumeName(volume));
            List<BackupLocation> found =
                    locations(state, BackupRecords.findOrCreate(state, volume).getVolumeBackups(), from);
            if (found.isEmpty()) {
                throw new RejectedException(RejectedException.Kind.NOT_FOUND, "the cluster has no backups of volume "
                        + volume + ": for those of another cluster, add --from " + BackupSetting.S3_NOTATION);
            }
            locations.put(volume, found);
        }
        return FanOut.queryAll(List.copyOf(locations.entrySet()),
                entry -> Map.entry(entry.getKey(), queryAll(entry.getKey(), entry.getValue()))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private List<RepositorySnapshots> queryAll(String volume, List<BackupLocation> locations)
            throws InterruptedException {
        VolumeBackups backups = BackupRecords.findOrCreate(state, volume).getVolumeBackups();
        return FanOut.queryAll(locations, location -> bySuccessor(location, query(volume, backups, location,
                location.getNodeId().isEmpty() && BackupLocations.isLast(locations, location))))
                .stream().flatMap(List::stream).toList();
    }

    /** Returns the repositories that may have snapshots, each with the secrets that open it now. */
    static List<BackupLocation> locations(ClusterState state, VolumeBackups backups, Optional<BackupDestination> from)
            throws RejectedException {
        List<BackupLocation> locations = new ArrayList<>();
        List<BackupDestination> destinations = backups.getPolicy().getDestinationsList();
        if (from.isPresent()) {
            RequestChecks.requireValid(() -> BackupPolicies.checkDestination("from", from.get()));
            destinations = List.of(from.get());
        }
        for (BackupLocation location : backups.getLocationsList()) {
            if (!BackupRecords.isDeleting(location)
                    && from.map(only -> only.getS3().equals(location.getDestination().getS3())).orElse(true)) {
                locations.add(BackupRecords.withNodeName(state, location));
            }
        }
        // A bucket may have snapshots before this cluster has saved any, and its secrets may have new names.
        for (BackupDestination destination : destinations) {
            if (!destination.getS3().isEmpty()) {
                List<BackupLocation> known = locations.stream()
                        .filter(location -> location.getDestination().getS3().equals(destination.getS3())).toList();
                locations.removeAll(known);
                for (BackupLocation location : known.isEmpty() ? List.of(BackupLocation.getDefaultInstance()) : known) {
                    locations.add(location.toBuilder().setDestination(destination).build());
                }
            }
        }
        return locations;
    }

    /** Gives each repository that another cluster has added to a bucket a location of its own. */
    private static List<RepositorySnapshots> bySuccessor(BackupLocation location, Listing listing) {
        int first = location.getRepositoryNumber();
        Map<Integer, RepositorySnapshots.Builder> byNumber = new TreeMap<>();
        Function<Integer, RepositorySnapshots.Builder> create = number -> RepositorySnapshots.newBuilder()
                .setReaderNodeId(listing.readerId)
                .setLocation(number == first
                        ? location
                        : BackupLocation.newBuilder().setDestination(location.getDestination())
                                .setRepositoryNumber(number).build());
        byNumber.put(first, create.apply(first));
        byNumber.computeIfAbsent(Math.max(first, listing.listed.getFailedSuccessor()), create).setError(listing.error)
                .setTimedOut(listing.listed.getTimedOut());
        for (VolumeSnapshot snapshot : listing.listed.getSnapshotsList()) {
            byNumber.computeIfAbsent(snapshot.getRepositoryNumber(), create).addSnapshots(snapshot);
        }
        return byNumber.values().stream().map(RepositorySnapshots.Builder::build).toList();
    }

    Listing query(String volume, VolumeBackups backups, BackupLocation location, boolean withSuccessors)
            throws InterruptedException {
        Optional<Node> found = BackupNodes.reader(state, backups, location);
        Optional<String> problem = BackupNodes.findReadProblem(state, found, location);
        if (problem.isPresent()) {
            return Listing.failed(problem.get());
        }
        Node reader = found.orElseThrow();
        AgentQuery query = AgentQuery.newBuilder().setListSnapshots(ListSnapshots.newBuilder().setVolume(volume)
                .setRepository(
                        BackupLocations.repository(state, backups, location).setSearchSuccessors(withSuccessors)))
                .build();
        Duration timeout = Collections.min(List.of(MAX_TIMEOUT, timeLeft.multipliedBy(2).dividedBy(3)));
        AgentResult result = grace.query(agents, reader.getId(), query, Deadline.after(timeout));
        return result.hasResponse()
                ? new Listing(reader.getId(), result.response().getSnapshotsListed(), result.response().getError())
                : Listing.failed(reader.getName() + " did not list the snapshots in time");
    }
}
