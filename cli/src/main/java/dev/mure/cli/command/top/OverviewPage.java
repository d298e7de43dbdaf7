package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Look;
import dev.mure.cli.command.top.TopPage.Block;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.Explanation;
import dev.mure.v1.Group;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.Urgency;
import dev.mure.v1.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The overview page: one list in four groups, with each service listed once and the entries that need attention first.
 */
final class OverviewPage {

    private static final int MOST_CELLS = 24;
    private static final int MOST_CELLS_THAT_RUN = 12;
    /** Minimum column widths, so that the longest group title fits above the names and cells. */
    private static final int LEAST_NAME = 10;
    private static final int LEAST_CELLS = 4;
    /** If fewer columns remain next to the stats, the summary is shown below them. */
    private static final int LEAST_WORDS = 44;
    private static final String GAP = "  ";
    private static final List<Map.Entry<Group, String>> GROUPS = List.of(Map.entry(Group.GROUP_BROKEN, "Broken"),
            Map.entry(Group.GROUP_WAITS, "Waits for you"), Map.entry(Group.GROUP_ROLLING_OUT, "Rolling out"),
            Map.entry(Group.GROUP_RUNS, "Runs"));

    /**
     * A row of the list.
     *
     * @param summary the problem or the progress
     * @param detail the last line of output, or else the next step; for a running service, its image
     */
    private record Row(RowSubject subject, Group group, String name, StyledLine cells, String count, Optional<Usage> usage,
            String summary, String aside) {}

    private final List<Row> rows;
    private final int width;
    private final int nameWidth;
    private final int cellsWidth;
    private final int countWidth;

    private OverviewPage(List<Row> rows, int width) {
        this.rows = rows;
        this.width = width - TopPage.MARGIN;
        nameWidth = Math.max(LEAST_NAME, Math.min(width / 3, widest(row -> StyledLine.of(row.name()))));
        cellsWidth = Math.max(LEAST_CELLS, widest(Row::cells));
        countWidth = widest(row -> StyledLine.of(row.count()));
    }

    /**
     * Builds the page.
     *
     * @param filter shows only the entries whose name, stack or image contains it
     */
    static TopPage of(TopSnapshot sight, String find, int width) {
        ClusterPicture picture = sight.picture();
        Map<String, Usage> usage = sight.usage().getServicesList().stream()
                .collect(Collectors.toMap(ServiceUsage::getServiceId, ServiceUsage::getUsage, (first, _) -> first));
        List<Row> rows = new ArrayList<>();
        picture.cluster().getExplanationsList().stream()
                .filter(trouble -> find.isEmpty() && trouble.getUrgency() != Urgency.URGENCY_NOTE)
                .forEach(trouble -> rows.add(row(trouble)));
        picture.nodes().stream()
                .filter(node -> find.isEmpty() ? node.getGroup() != Group.GROUP_RUNS : has(find, node.getName()))
                .forEach(node -> rows.add(row(node)));
        picture.services().stream()
                .filter(service -> has(find, service.getName(), service.getStack(), service.getImage()))
                .forEach(service -> rows.add(row(service, Optional.ofNullable(usage.get(service.getId())), sight)));
        return new TopPage(head(sight, width), rows.isEmpty()
                ? List.of(Block.of(StyledLine.EMPTY, StyledLine.of(find.isEmpty()
                        ? "'mure service create' or 'mure stack deploy' starts the first."
                        : "No service or node has that in its name.", Look.FAINT)))
                : new OverviewPage(rows, width).blocks());
    }

    /** Returns the header, which summarizes the whole cluster. */
    static List<StyledLine> head(TopSnapshot sight, int width) {
        ClusterSummary cluster = sight.picture().cluster();
        List<StyledLine> head = new ArrayList<>(List.of(StyledLine.of(TopText.heading(cluster), Look.STRONG)));
        head.addAll(StyledLine.wrapped(TopText.tasks(cluster) + ' ' + TopText.use(sight.usage()), Look.FAINT, width));
        return head;
    }

    static boolean has(String find, String... texts) {
        return Stream.of(texts).anyMatch(text -> text.toLowerCase(Locale.ROOT).contains(find.toLowerCase(Locale.ROOT)));
    }

    private static Row row(Explanation ofCluster) {
        return new Row(new RowSubject(RowSubject.Kind.CLUSTER, ofCluster.getCause()),
                ofCluster.getUrgency() == Urgency.URGENCY_WAITS ? Group.GROUP_WAITS : Group.GROUP_BROKEN, "cluster",
                StyledLine.EMPTY, "", Optional.empty(), ofCluster.getSummary(), aside(ofCluster));
    }

    private static Row row(NodeSummary node) {
        boolean runs = node.getGroup() == Group.GROUP_RUNS;
        return new Row(RowSubject.of(node), node.getGroup(), node.getName(), StyledLine.of("node", Look.FAINT), "",
                Optional.empty(), runs ? "" : node.getExplanation().getSummary(),
                runs ? TopText.state(node) : aside(node.getExplanation()));
    }

    private static Row row(ServiceSummary service, Optional<Usage> usage, TopSnapshot sight) {
        boolean runs = service.getGroup() == Group.GROUP_RUNS;
        String summary = service.getExplanation().getSummary();
        String aside = aside(service.getExplanation());
        if (runs) {
            summary = "";
            aside = TopText.shortImage(service);
        } else if (service.getGroup() == Group.GROUP_ROLLING_OUT && service.hasRollout()) {
            aside = summary.isEmpty()
                    ? String.join(" · ", TopText.waits(service.getRollout(), sight.clockMillis()))
                    : summary;
            summary = TopText.progress(service);
        } else if (summary.isEmpty()) {
            summary = service.getRemoved()
                    ? "is being removed"
                    : service.getJob() ? "is at work" : "starts " + TopText.shortImage(service);
        }
        return new Row(RowSubject.of(service), service.getGroup(), service.getName(),
                TaskGlyphs.of(service.getCells(), runs ? MOST_CELLS_THAT_RUN : MOST_CELLS),
                TopText.share(service), usage, summary, aside);
    }

    private static String aside(Explanation trouble) {
        return trouble.getLastOutputCount() > 0 ? "| " + trouble.getLastOutputList().getLast() : trouble.getStep();
    }

    private int widest(Function<Row, StyledLine> part) {
        return rows.stream().map(part).mapToInt(StyledLine::width).max().orElse(0);
    }

    private List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        for (Map.Entry<Group, String> group : GROUPS) {
            List<Row> members = rows.stream().filter(row -> groupOf(row) == group.getKey()).toList();
            if (!members.isEmpty()) {
                StyledLine title = StyledLine.of("● ", TopText.look(group.getKey())).plus(group.getValue(), Look.STRONG)
                        .plus(" " + members.size(), Look.FAINT);
                boolean measured = members.stream().anyMatch(row -> row.usage().isPresent());
                blocks.add(Block.of(StyledLine.EMPTY, measured
                        ? title.fit(TopPage.MARGIN + nameWidth + cellsWidth + countWidth + 2 * GAP.length())
                                .plus(TopText.USAGE_HEADING)
                        : title));
                members.forEach(row -> blocks.add(new Block(Optional.of(row.subject()), lines(row))));
            }
        }
        return blocks;
    }

    /** Maps an unknown group from a newer manager to a known one, so that its rows are not hidden. */
    private static Group groupOf(Row row) {
        return GROUPS.stream().anyMatch(group -> group.getKey() == row.group()) ? row.group() : Group.GROUP_WAITS;
    }

    private List<StyledLine> lines(Row row) {
        StyledLine figures = StyledLine.of(row.name(), Look.STRONG).fit(nameWidth).plus(GAP)
                .plus(row.cells().fit(cellsWidth)).plus(GAP)
                .plus(StyledLine.of(row.count(), row.group() == Group.GROUP_BROKEN ? Look.BAD : Look.FAINT).right(countWidth))
                .plus(TopText.columns(row.usage())).plus(GAP);
        StyledLine aside = StyledLine.of(row.aside(), Look.FAINT);
        if (row.summary().isEmpty()) {
            return List.of(figures.plus(aside));
        }
        boolean beside = width - figures.width() >= LEAST_WORDS;
        StyledLine indent = StyledLine.EMPTY.fit(beside ? figures.width() : GAP.length());
        List<StyledLine> words = new ArrayList<>(StyledLine.wrapped(row.summary(), Look.PLAIN, width - indent.width()));
        if (!row.aside().isEmpty()) {
            words.add(aside);
        }
        List<StyledLine> lines =
                new ArrayList<>(List.of(beside && !words.isEmpty() ? figures.plus(words.removeFirst()) : figures));
        words.stream().map(indent::plus).forEach(lines::add);
        return lines;
    }
}
