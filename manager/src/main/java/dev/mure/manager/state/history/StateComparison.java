package dev.mure.manager.state.history;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import com.google.protobuf.Timestamp;
import dev.mure.v1.StateDifference;
import dev.mure.v1.StateDifference.Group;
import dev.mure.v1.StateSample;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The result of comparing the managers' state digests once. Pure.
 *
 * @param groups the Raft ids of the compared managers, grouped by digest, the largest group first; empty if no two
 *     managers could be compared
 */
public record StateComparison(List<Group> groups) {

    private static final Comparator<Group> LARGEST_FIRST =
            Comparator.comparingInt(Group::getRaftPeerIdsCount).reversed()
                    .thenComparing(group -> group.getRaftPeerIds(0));

    public StateComparison {
        groups = groups.stream().filter(group -> group.getRaftPeerIdsCount() > 0).sorted(LARGEST_FIRST).toList();
    }

    /** True if both versions are known to be one build. A snapshot without its number could be any build. */
    public static boolean isSameBuild(String version, String other) {
        return version.equals(other) && !version.isEmpty() && !version.endsWith("-SNAPSHOT");
    }

    /** Compares the samples of one build at the log index that most of them have. */
    public static StateComparison of(String build, Collection<StateSample> samples) {
        List<StateSample> comparable = samples.stream()
                .filter(sample -> isSameBuild(build, sample.getMureVersion()))
                .sorted(Comparator.comparing(StateSample::getRaftPeerId))
                .collect(groupingBy(StateSample::getLogIndex)).values().stream()
                .filter(atIndex -> atIndex.size() > 1)
                .max(Comparator.<List<StateSample>>comparingInt(List::size)
                        .thenComparingLong(atIndex -> atIndex.getFirst().getLogIndex()))
                .orElse(List.of());
        return new StateComparison(comparable.stream()
                .collect(groupingBy(StateSample::getStateDigest, mapping(StateSample::getRaftPeerId, toList())))
                .values().stream().map(StateComparison::group).toList());
    }

    /** Returns the difference among those that are still managers; empty if they were all equal. */
    public static Optional<StateDifference> among(StateDifference difference, Set<String> raftPeerIds) {
        StateComparison remaining = new StateComparison(difference.getGroupsList().stream()
                .map(group -> group(group.getRaftPeerIdsList().stream().filter(raftPeerIds::contains).toList()))
                .toList());
        return remaining.differs()
                ? Optional.of(difference.toBuilder().clearGroups().addAllGroups(remaining.groups).build())
                : Optional.empty();
    }

    /** Returns the Raft ids of the compared managers. */
    public List<String> compared() {
        return groups.stream().flatMap(group -> group.getRaftPeerIdsList().stream()).toList();
    }

    /**
     * Returns the difference that is known after this comparison. It is confirmed once the same two managers have
     * differed twice. A manager's absence proves nothing, so it neither ends a difference nor shrinks the majority.
     *
     * @param known the difference before this comparison, {@linkplain #among among} the current managers
     */
    public Optional<StateDifference> update(Optional<StateDifference> known, Timestamp now) {
        StateComparison earlier = new StateComparison(known.map(StateDifference::getGroupsList).orElse(List.of()));
        List<String> common = compared().stream().filter(earlier.compared()::contains).toList();
        boolean repeated = false;
        boolean changed = differs() && common.size() < compared().size();
        for (String first : common) {
            for (String second : common) {
                repeated |= earlier.separates(first, second) && separates(first, second);
                changed |= earlier.separates(first, second) != separates(first, second);
            }
        }
        if (repeated) {
            return Optional.of(StateDifference.newBuilder().addAllGroups(changed ? groups : earlier.groups)
                    .setSince(known.orElseThrow().getSince()).setConfirmed(true).build());
        }
        if (!changed) {
            return known;
        }
        return differs()
                ? Optional.of(StateDifference.newBuilder().addAllGroups(groups).setSince(now).build())
                : Optional.empty();
    }

    /** True if the compared managers have different states. */
    public boolean differs() {
        return groups.size() > 1;
    }

    private boolean separates(String first, String second) {
        return groups.stream().noneMatch(group -> group.getRaftPeerIdsList().containsAll(List.of(first, second)));
    }

    private static Group group(List<String> raftPeerIds) {
        return Group.newBuilder().addAllRaftPeerIds(raftPeerIds).build();
    }
}
