package dev.mure.manager.planning.storage.location;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathSurvey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Converts the nodes' responses to and from their stored form. That takes a few bits per node and path, because it is
 * written again with every step of a deployment.
 */
public final class PathSurveys {

    /** The number of different times that are retained for a path. All older copies rank equally. */
    private static final int RETAINED_TIMES = 5;

    private PathSurveys() {}

    public static PathSurvey encode(List<PathCopy> copies, long clockMillis) {
        Map<String, NavigableSet<Timestamp>> newestByPath = new HashMap<>();
        for (PathCopy copy : copies) {
            NavigableSet<Timestamp> newest =
                    newestByPath.computeIfAbsent(copy.getPath(), _ -> new TreeSet<>(Timestamps.comparator()));
            newest.add(copy.getChangedAt());
            if (newest.size() > RETAINED_TIMES) {
                newest.removeFirst();
            }
        }
        Map<String, Integer> positions = new LinkedHashMap<>();
        Map<PathCopy, BitSet> groups = new LinkedHashMap<>();
        for (PathCopy copy : copies) {
            PathCopy.Builder common = copy.toBuilder().clearNodeId();
            if (!Objects.requireNonNull(newestByPath.get(copy.getPath())).contains(copy.getChangedAt())) {
                common.clearChangedAt();
            }
            groups.computeIfAbsent(common.build(), _ -> new BitSet())
                    .set(positions.computeIfAbsent(copy.getNodeId(), _ -> positions.size()));
        }
        PathSurvey.Builder survey =
                PathSurvey.newBuilder().setClockMillis(clockMillis).addAllNodeIds(positions.keySet());
        groups.forEach((copy, nodes) -> survey.addGroupsBuilder().setCopy(copy)
                .setNodes(ByteString.copyFrom(nodes.toByteArray())));
        return survey.build();
    }

    /** Returns the responses for one path. */
    public static List<PathCopy> decode(PathSurvey survey, String path) {
        List<PathCopy> copies = new ArrayList<>();
        for (PathSurvey.Group group : survey.getGroupsList()) {
            if (group.getCopy().getPath().equals(path)) {
                BitSet.valueOf(group.getNodes().toByteArray()).stream()
                        .forEach(position -> copies
                                .add(group.getCopy().toBuilder().setNodeId(survey.getNodeIds(position)).build()));
            }
        }
        return copies;
    }
}
