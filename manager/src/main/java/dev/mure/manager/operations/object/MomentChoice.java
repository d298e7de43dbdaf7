package dev.mure.manager.operations.object;

import com.google.protobuf.Timestamp;
import dev.mure.manager.operations.object.SnapshotChoice.Copy;
import dev.mure.manager.planning.storage.backups.BackupGroups;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.VolumeSnapshot;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the snapshots of a restore so that the volumes of a task return to one moment, unless the user has named a
 * snapshot for each.
 */
final class MomentChoice {

    private final Map<String, SnapshotChoice> choices = new LinkedHashMap<>();
    private final Map<String, Copy> chosen = new LinkedHashMap<>();
    private final BackupGroups groups;

    MomentChoice(ClusterState state, Collection<SnapshotChoice> volumes, Timestamp now) throws RejectedException {
        List<SnapshotChoice> named = volumes.stream().filter(choice -> !choice.prefix().isEmpty()).toList();
        for (SnapshotChoice choice : named) {
            chosen.put(choice.volume(), choice.choose(now));
        }
        List<Copy> requested = List.copyOf(chosen.values());
        for (SnapshotChoice choice : volumes) {
            choices.put(choice.volume(), choice);
            if (choice.prefix().isEmpty()) {
                Optional<Copy> matching =
                        requested.stream().flatMap(copy -> sameMoment(choice, copy).stream()).findFirst();
                chosen.put(choice.volume(), matching.isPresent() ? matching.get() : choice.choose(now));
            }
        }
        groups = BackupGroups.among(state, Stream.concat(choices.keySet().stream(),
                chosen.values().stream().flatMap(copy -> copy.snapshot().getGroupVolumesList().stream())));
    }

    Copy of(String volume) {
        return Objects.requireNonNull(chosen.get(volume));
    }

    /** Rejects snapshots of different moments for volumes that belong together, unless each was named. */
    void requireOneMoment() throws RejectedException {
        for (String volume : choices.keySet()) {
            List<String> group = choices.keySet().stream().filter(other -> other.equals(volume)
                    || belongsWith(volume, other) || belongsWith(other, volume)).toList();
            if (choice(volume).prefix().isEmpty() && group.stream()
                    .anyMatch(other -> !other.equals(volume) && !isSameMoment(of(volume), of(other)))) {
                throw differentMoments(group);
            }
        }
    }

    /**
     * Rejects a restore that leaves out a volume of a snapshot's group.
     *
     * @param requested the volumes of the request, including those that are being restored already
     */
    void requireWholeGroups(List<String> requested) throws RejectedException {
        for (String volume : choices.keySet()) {
            List<String> missing = of(volume).snapshot().getGroupVolumesList().stream()
                    .filter(other -> !requested.contains(other) && belongsWith(volume, other)).toList();
            if (!missing.isEmpty()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + volume
                        + " is backed up together with " + String.join(" and ", missing) + ", and a database may not"
                        + " start on volumes of different moments: add " + String.join(" ", missing)
                        + " to the command, or add --alone");
            }
        }
    }

    /** The tasks decide. Without any, as in a new cluster, the snapshot names the volumes of its former tasks. */
    private boolean belongsWith(String volume, String other) {
        return groups.hasWriters(volume)
                ? groups.members(volume).contains(other)
                : of(volume).snapshot().getGroupVolumesList().contains(other);
    }

    private RejectedException differentMoments(List<String> group) {
        String times = group.stream().map(volume -> volume + " from " + time(of(volume).snapshot()))
                .collect(Collectors.joining(", "));
        List<String> ways = new ArrayList<>();
        choice(group.getFirst()).all().stream()
                .filter(copy -> group.stream().allMatch(other -> sameMoment(choice(other), copy).isPresent()))
                .findFirst()
                .ifPresent(copy -> ways.add(flag(copy) + " restores all from " + time(copy.snapshot())));
        ways.add(group.stream().map(volume -> flag(of(volume))).collect(Collectors.joining(" "))
                + " restores them as they are");
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "the snapshots are of different moments ("
                        + times + "), so a database may not start on them: " + String.join("; ", ways));
    }

    private SnapshotChoice choice(String volume) {
        return Objects.requireNonNull(choices.get(volume));
    }

    private static Optional<Copy> sameMoment(SnapshotChoice choice, Copy other) {
        return choice.all().stream().filter(copy -> isSameMoment(copy, other)).findFirst();
    }

    private static boolean isSameMoment(Copy first, Copy second) {
        return !first.snapshot().getMoment().isEmpty()
                && first.snapshot().getMoment().equals(second.snapshot().getMoment());
    }

    private static String flag(Copy copy) {
        return "--snapshot " + BackupPolicies.shortId(copy.snapshot().getId());
    }

    private static String time(VolumeSnapshot snapshot) {
        return snapshot.hasTime()
                ? Instant.ofEpochSecond(snapshot.getTime().getSeconds()).toString()
                : "an unknown time";
    }
}
