package dev.mure.manager.planning.storage.location;

import dev.mure.docker.text.ByteSize;
import dev.mure.features.ProtoTime;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ForeignWriter;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeMeasured;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The responses of the nodes to a query for volumes. It is not replicated, and serves one request.
 *
 * @param volumes the names that were queried, and the host paths that were queried for their writers
 * @param silentNodeIds the nodes that may have volumes, but could not be queried
 */
public record VolumeSurvey(Set<String> volumes, List<Copy> copies, Set<String> silentNodeIds) {

    public static final VolumeSurvey NONE = new VolumeSurvey(Set.of(), List.of(), Set.of());

    /** A volume on one node. */
    public record Copy(Node node, VolumeCopy content) {

        /** True if the copy has data that a user may want. A writer may fill an empty volume at any moment. */
        public boolean hasData() {
            return !content.getOutdated() && (!content.getEmpty() || content.getWritersCount() > 0);
        }

        /** Returns the epoch if the time is unknown. */
        public Instant changedAt() {
            return ProtoTime.toInstant(content.getMeasured().getChangedAt());
        }

        /** Returns, for example, {@code 112MiB, changed 2026-12-31T22:00:00Z}. */
        public String describe() {
            VolumeMeasured measured = content.getMeasured();
            if (!measured.hasChangedAt()) {
                return content.getEmpty() ? "empty" : "size and last change unknown";
            }
            String text = ByteSize.format(measured.getSizeBytes()) + ", changed "
                    + changedAt().truncatedTo(ChronoUnit.SECONDS);
            return measured.getPartial() ? "at least " + text + " or later" : text;
        }
    }

    /** True if the node is queried. Other runtimes have neither volumes nor containers. */
    public static boolean includes(Node node) {
        return node.getDescription().getRuntime().equals("docker") && !node.getLeaving();
    }

    public List<Copy> copiesOf(String volume) {
        return copies.stream().filter(copy -> copy.content().getVolume().equals(volume)).toList();
    }

    public Optional<Copy> copyOn(String volume, String nodeId) {
        return copiesOf(volume).stream().filter(copy -> copy.node().getId().equals(nodeId)).findFirst();
    }

    /** Returns the silent nodes that had a volume of this name when they last reported, ordered by name. */
    public List<Node> silentHolders(ClusterState state, String volume) {
        return silentNodeIds.stream().flatMap(id -> state.node(id).stream())
                .filter(node -> node.getContainers().getVolumesList().contains(volume))
                .sorted(Comparator.comparing(Node::getName)).toList();
    }

    /** True if the node has said whether it has the volume. */
    public boolean covers(String volume, String nodeId) {
        return volumes.contains(volume) && !silentNodeIds.contains(nodeId);
    }

    /** Describes what the node has of the volume, for a user who must choose between copies. */
    public String describe(String volume, String nodeId) {
        Optional<Copy> copy = copyOn(volume, nodeId);
        if (copy.isEmpty()) {
            return covers(volume, nodeId) ? "missing" : "not measured";
        }
        List<String> writers = copy.get().content().getWritersList().stream().map(ForeignWriter::getName).toList();
        return copy.get().describe()
                + (writers.isEmpty() ? "" : "; first stop container " + String.join(", ", writers) + ", which uses it");
    }
}
