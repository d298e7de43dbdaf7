package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Look;
import dev.mure.cli.command.top.TopPage.Block;
import dev.mure.v1.Group;
import dev.mure.v1.ManagerSummary;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.NodeUsage;
import dev.mure.v1.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The nodes page: one line per node, least healthy first, followed by the managers. */
final class NodesPage {

    private static final int STATE_WIDTH = 9;
    private static final int COUNT_WIDTH = 6;
    /** More tasks are shown as a bar, because the line must fit into 80 columns. */
    private static final int MOST_CELLS = 12;

    private NodesPage() {}

    /**
     * Builds the page.
     *
     * @param filter shows only the nodes whose name contains it
     */
    static TopPage of(TopSnapshot sight, String find, int width) {
        List<NodeSummary> nodes = sight.picture().nodes().stream()
                .filter(node -> node.getAgent() && OverviewPage.has(find, node.getName()))
                .sorted(Comparator.comparingInt(NodeSummary::getGroupValue))
                .toList();
        Map<String, Usage> usage = sight.usage().getNodesList().stream()
                .collect(Collectors.toMap(NodeUsage::getNodeId, NodeUsage::getUsage, (first, _) -> first));
        int nameWidth = 2 + Math.min(width / 3,
                nodes.stream().mapToInt(node -> StyledLine.of(node.getName()).width()).max().orElse(0));
        List<Block> blocks = new ArrayList<>();
        blocks.add(Block.of(StyledLine.EMPTY, StyledLine.of("Nodes", Look.STRONG).plus(" " + nodes.size(), Look.FAINT)
                .fit(TopPage.MARGIN + nameWidth + STATE_WIDTH + MOST_CELLS)
                .plus(StyledLine.of("TASKS", Look.FAINT).right(COUNT_WIDTH))
                .plus(TopText.USAGE_HEADING)
                .plus("  SET ASIDE", Look.FAINT)));
        for (NodeSummary node : nodes) {
            blocks.add(new Block(Optional.of(RowSubject.of(node)), List.of(StyledLine.of(node.getName(), Look.STRONG)
                    .cut(nameWidth - 2).fit(nameWidth)
                    .plus(state(node).fit(STATE_WIDTH))
                    .plus(TaskGlyphs.of(node.getCells(), MOST_CELLS).fit(MOST_CELLS))
                    .plus(StyledLine.of(Integer.toString(TaskGlyphs.count(node.getCells())), Look.FAINT).right(COUNT_WIDTH))
                    .plus(TopText.columns(Optional.ofNullable(usage.get(node.getId()))))
                    .plus("  " + TopText.setAside(node), Look.FAINT))));
        }
        blocks.add(Block.of(StyledLine.EMPTY, sight.picture().cluster().getManagersList().stream()
                .map(NodesPage::manager)
                .reduce(StyledLine.of("Managers", Look.STRONG), StyledLine::plus)));
        return new TopPage(OverviewPage.head(sight, width), blocks);
    }

    static StyledLine state(NodeSummary node) {
        return StyledLine.of(TopText.state(node),
                node.getGroup() == Group.GROUP_RUNS ? Look.FAINT : TopText.look(node.getGroup()));
    }

    private static StyledLine manager(ManagerSummary manager) {
        if (!manager.getReachable()) {
            return StyledLine.of("  ✗ " + manager.getName() + " is unreachable", Look.BAD);
        }
        return manager.getLeader()
                ? StyledLine.of("  ● ", Look.GOOD).plus(manager.getName() + " leads")
                : StyledLine.of("  ○ ", Look.FAINT).plus(manager.getName());
    }
}
