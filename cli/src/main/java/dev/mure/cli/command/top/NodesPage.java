package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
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
    private static final int MAX_CELLS = 12;

    private NodesPage() {}

    /**
     * Builds the page.
     *
     * @param filter shows only the nodes whose name contains it
     */
    static TopPage of(TopSnapshot snapshot, String filter, int width) {
        List<NodeSummary> nodes = snapshot.cluster().nodes().stream()
                .filter(node -> node.getAgent() && OverviewPage.matches(filter, node.getName()))
                .sorted(Comparator.comparingInt(NodeSummary::getGroupValue))
                .toList();
        Map<String, Usage> usage = snapshot.usage().getNodesList().stream()
                .collect(Collectors.toMap(NodeUsage::getNodeId, NodeUsage::getUsage, (first, _) -> first));
        int nameWidth = 2 + Math.min(width / 3,
                nodes.stream().mapToInt(node -> StyledLine.of(node.getName()).width()).max().orElse(0));
        List<Block> blocks = new ArrayList<>();
        blocks.add(Block.of(StyledLine.EMPTY, StyledLine.of("Nodes", Style.BOLD).plus(" " + nodes.size(), Style.DIM)
                .fit(TopPage.MARGIN + nameWidth + STATE_WIDTH + MAX_CELLS)
                .plus(StyledLine.of("TASKS", Style.DIM).alignRight(COUNT_WIDTH))
                .plus(TopText.USAGE_HEADING)
                .plus("  RESERVED", Style.DIM)));
        for (NodeSummary node : nodes) {
            blocks.add(new Block(Optional.of(RowSubject.of(node)), List.of(StyledLine.of(node.getName(), Style.BOLD)
                    .truncate(nameWidth - 2).fit(nameWidth)
                    .plus(state(node).fit(STATE_WIDTH))
                    .plus(TaskGlyphs.of(node.getCells(), MAX_CELLS).fit(MAX_CELLS))
                    .plus(StyledLine.of(Integer.toString(TaskGlyphs.count(node.getCells())), Style.DIM)
                            .alignRight(COUNT_WIDTH))
                    .plus(TopText.columns(Optional.ofNullable(usage.get(node.getId()))))
                    .plus("  " + TopText.reservations(node), Style.DIM))));
        }
        blocks.add(Block.of(StyledLine.EMPTY, snapshot.cluster().summary().getManagersList().stream()
                .map(NodesPage::manager)
                .reduce(StyledLine.of("Managers", Style.BOLD), StyledLine::plus)));
        return new TopPage(OverviewPage.header(snapshot, width), blocks);
    }

    static StyledLine state(NodeSummary node) {
        return StyledLine.of(TopText.state(node),
                node.getGroup() == Group.GROUP_RUNS ? Style.DIM : TopText.style(node.getGroup()));
    }

    private static StyledLine manager(ManagerSummary manager) {
        if (!manager.getReachable()) {
            return StyledLine.of("  ✗ " + manager.getName() + " is unreachable", Style.ERROR);
        }
        return manager.getLeader()
                ? StyledLine.of("  ● ", Style.OK).plus(manager.getName() + " leads")
                : StyledLine.of("  ○ ", Style.DIM).plus(manager.getName());
    }
}
