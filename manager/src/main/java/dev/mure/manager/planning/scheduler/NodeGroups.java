package dev.mure.manager.planning.scheduler;

import dev.mure.spec.LabelKey;
import dev.mure.v1.Node;
import dev.mure.v1.PlacementPreference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The groups of nodes over which the tasks of a service are to be spread, by what its preferences tell apart: those of the second one lie
 * within those of the first.
 *
 * @param groupOf by preference, then by the node's position: the number of its group
 */
record NodeGroups(List<int[]> groupOf) {

    /** How many tasks of the service are in each group. */
    record Crowds(NodeGroups groups, List<int[]> counts) {

        /** Which of two nodes, named by their positions, is in the emptier group; the largest groups are compared first. */
        int compare(int some, int another) {
            for (int i = 0; i < counts.size(); i++) {
                int[] groupOf = groups.groupOf.get(i);
                int order = Integer.compare(counts.get(i)[groupOf[some]], counts.get(i)[groupOf[another]]);
                if (order != 0) {
                    return order;
                }
            }
            return 0;
        }
    }

    static NodeGroups of(List<PlacementPreference> preferences, List<Node> nodes) {
        List<int[]> groupOf = new ArrayList<>();
        String[] keys = new String[nodes.size()];
        Arrays.fill(keys, "");
        for (PlacementPreference preference : preferences) {
            Optional<LabelKey> label = LabelKey.parse(preference.getSpread().getSpreadDescriptor());
            Map<String, Integer> numbers = new HashMap<>();
            int[] groups = new int[keys.length];
            for (int i = 0; i < keys.length; i++) {
                Node node = nodes.get(i);
                keys[i] += '\0' + label.flatMap(key -> key.valueOn(node)).orElse("");
                groups[i] = numbers.computeIfAbsent(keys[i], _ -> numbers.size());
            }
            groupOf.add(groups);
        }
        return new NodeGroups(groupOf);
    }

    /**
     * Counts.
     *
     * @param tasks of the service, by the node's position
     * @param leaving position of a node that is about to lose one; −1 if none is
     */
    Crowds count(int[] tasks, int leaving) {
        List<int[]> counts = new ArrayList<>();
        for (int[] groups : groupOf) {
            int[] count = new int[groups.length];
            for (int i = 0; i < groups.length; i++) {
                count[groups[i]] += tasks[i] - (i == leaving ? 1 : 0);
            }
            counts.add(count);
        }
        return new Crowds(this, counts);
    }
}
