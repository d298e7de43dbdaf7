package dev.mure.cli.command.top;

import dev.mure.cli.command.top.Line.Look;
import dev.mure.cli.command.top.Page.Block;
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

/** The nodes, the worst first and each in one line; then the managers. */
final class NodesPage {

    private static final int STATE_WIDTH = 9;
    private static final int COUNT_WIDTH = 6;
    /** More are a bar, for the line has to fit into 80 columns. */
    private static final int MOST_CELLS = 12;

    private NodesPage() {}

    /** @param find only those that have it in their name */
    static Page of(Sight sight, String find, int width) {
        List<NodeSummary> nodes = sight.picture().nodes().stream()
                .filter(node -> node.getAgent() && OverviewPage.has(find, node.getName()))
                .sorted(Comparator.comparingInt(NodeSummary::getGroupValue))
                .toList();
        Map<String, Usage> usage = sight.usage().getNodesList().stream()
                .collect(Collectors.toMap(NodeUsage::getNodeId, NodeUsage::getUsage, (first, _) -> first));
        int nameWidth = 2 + Math.min(width / 3,
                nodes.stream().mapToInt(node -> Line.of(node.getName()).width()).max().orElse(0));
        List<Block> blocks = new ArrayList<>();
        blocks.add(Block.of(Line.EMPTY, Line.of("Nodes", Look.STRONG).plus(" " + nodes.size(), Look.FAINT)
                .fit(Page.MARGIN + nameWidth + STATE_WIDTH + MOST_CELLS)
                .plus(Line.of("TASKS", Look.FAINT).right(COUNT_WIDTH))
                .plus(Words.USAGE_HEADING)
                .plus("  SET ASIDE", Look.FAINT)));
        for (NodeSummary node : nodes) {
            blocks.add(new Block(Optional.of(Subject.of(node)), List.of(Line.of(node.getName(), Look.STRONG)
                    .cut(nameWidth - 2).fit(nameWidth)
                    .plus(state(node).fit(STATE_WIDTH))
                    .plus(Marks.of(node.getCells(), MOST_CELLS).fit(MOST_CELLS))
                    .plus(Line.of(Integer.toString(Marks.count(node.getCells())), Look.FAINT).right(COUNT_WIDTH))
                    .plus(Words.columns(Optional.ofNullable(usage.get(node.getId()))))
                    .plus("  " + Words.setAside(node), Look.FAINT))));
        }
        blocks.add(Block.of(Line.EMPTY, sight.picture().cluster().getManagersList().stream()
                .map(NodesPage::manager)
                .reduce(Line.of("Managers", Look.STRONG), Line::plus)));
        return new Page(OverviewPage.head(sight, width), blocks);
    }

    static Line state(NodeSummary node) {
        return Line.of(Words.state(node),
                node.getGroup() == Group.GROUP_RUNS ? Look.FAINT : Words.look(node.getGroup()));
    }

    private static Line manager(ManagerSummary manager) {
        if (!manager.getReachable()) {
            return Line.of("  ✗ " + manager.getName() + " is unreachable", Look.BAD);
        }
        return manager.getLeader()
                ? Line.of("  ● ", Look.GOOD).plus(manager.getName() + " leads")
                : Line.of("  ○ ", Look.FAINT).plus(manager.getName());
    }
}
