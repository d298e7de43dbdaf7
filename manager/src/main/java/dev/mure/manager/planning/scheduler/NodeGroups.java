package dev.mure.manager.planning.scheduler;

import dev.mure.spec.placement.LabelKey;
import dev.mure.v1.Node;
import dev.mure.v1.PlacementPreference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The groups of nodes across which a service's tasks are spread, as defined by its placement preferences. The groups of
 * each preference are nested within those of the preceding one.
 *
 * @param groupOf the group number, indexed by preference and then by node position
 */
record NodeGroups(List<int[]> groupOf) {

    /** The number of the service's tasks in each group. */
    record GroupCounts(NodeGroups groups, List<int[]> counts) {

        /**
         * Compares two nodes, given by position, so that the node in the emptier group comes first. The outermost
         * groups are compared first.
         */
        int compare(int first, int second) {
            for (int i = 0; i < counts.size(); i++) {
                int[] groupOf = groups.groupOf.get(i);
                int order = Integer.compare(counts.get(i)[groupOf[first]], counts.get(i)[groupOf[second]]);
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
     * Counts the tasks in each group.
     *
     * @param tasks the number of the service's tasks, by node position
     */
    GroupCounts count(int[] tasks) {
        List<int[]> counts = new ArrayList<>();
        for (int[] groups : groupOf) {
            int[] count = new int[groups.length];
            for (int i = 0; i < groups.length; i++) {
                count[groups[i]] += tasks[i];
            }
            counts.add(count);
        }
        return new GroupCounts(this, counts);
    }
}
