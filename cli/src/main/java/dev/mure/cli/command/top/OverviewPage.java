package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
import dev.mure.cli.command.top.TopPage.Block;
import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.Explanation;
import dev.mure.v1.Group;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.Urgency;
import dev.mure.v1.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The overview page: one list in five groups, with each service listed once and the entries that need attention first.
 * Each group lists its services by stack.
 */
final class OverviewPage {

    private static final int MAX_CELLS = 24;
    private static final int MAX_RUNNING_CELLS = 12;
    /** Minimum column widths, so that the longest group title fits above the names and cells. */
    private static final int MIN_NAME_WIDTH = 10;
    private static final int MIN_CELLS_WIDTH = 4;
    /** If fewer columns remain next to the stats, the summary is shown below them. */
    private static final int MIN_SUMMARY_WIDTH = 44;
    /** Long names leave this many columns at the end of a row, which a short digest fills. */
    private static final int MIN_DETAIL_WIDTH = 12;
    private static final String GAP = "  ";
    private static final List<Map.Entry<Group, String>> GROUPS = List.of(Map.entry(Group.GROUP_BROKEN, "Broken"),
            Map.entry(Group.GROUP_WAITS, "Waiting for you"), Map.entry(Group.GROUP_ROLLING_OUT, "Rolling out"),
            Map.entry(Group.GROUP_RUNS, "Running"));

    /**
     * A row of the list.
     *
     * @param service empty for a node or the cluster
     * @param summary the problem or the progress
     * @param detail the last line of output, or else the next step; for a running service, its image
     */
    private record Row(RowSubject subject, Optional<ServiceSummary> service, Group group, String name,
            StyledLine cells, String count, Optional<Usage> usage, String summary, String detail) {

        String stack() {
            return service.map(ServiceSummary::getStack).orElse("");
        }

        boolean stopped() {
            return service.filter(OverviewPage::isStopped).isPresent();
        }
    }

    private final List<Row> rows;
    private final int width;
    private final int nameWidth;
    private final int cellsWidth;
    private final int countWidth;

    private OverviewPage(List<Row> rows, int width) {
        this.rows = rows;
        this.width = width - TopPage.MARGIN;
        cellsWidth = Math.max(MIN_CELLS_WIDTH, widest(Row::cells));
        countWidth = widest(row -> StyledLine.of(row.count()));
        int spare = this.width - cellsWidth - countWidth - TopText.USAGE_HEADING.width() - 3 * GAP.length()
                - MIN_DETAIL_WIDTH;
        nameWidth = Math.max(MIN_NAME_WIDTH,
                Math.min(Math.max(width / 3, spare), widest(row -> StyledLine.of(row.name()))));
    }

    /**
     * Builds the page.
     *
     * @param filter shows only the entries whose name, stack or image contains it
     */
    static TopPage of(TopSnapshot snapshot, String filter, int width) {
        ClusterSnapshot cluster = snapshot.cluster();
        Map<String, Usage> usage = snapshot.usage().getServicesList().stream()
                .collect(Collectors.toMap(ServiceUsage::getServiceId, ServiceUsage::getUsage, (first, _) -> first));
        List<Row> rows = new ArrayList<>();
        cluster.summary().getExplanationsList().stream()
                .filter(explanation -> filter.isEmpty() && explanation.getUrgency() != Urgency.URGENCY_NOTE)
                .forEach(explanation -> rows.add(row(explanation)));
        cluster.nodes().stream()
                .filter(node -> filter.isEmpty()
                        ? node.getGroup() != Group.GROUP_RUNS
                        : matches(filter, node.getName()))
                .forEach(node -> rows.add(row(node)));
        cluster.services().stream()
                .filter(service -> matches(filter, service.getName(), service.getStack(), service.getImage()))
                .forEach(service -> rows.add(row(service, Optional.ofNullable(usage.get(service.getId())), snapshot)));
        return new TopPage(header(snapshot, width), rows.isEmpty()
                ? List.of(Block.of(StyledLine.EMPTY, StyledLine.of(filter.isEmpty()
                        ? "'mure service create' or 'mure stack deploy' creates your first service."
                        : "No matching service or node.", Style.DIM)))
                : new OverviewPage(rows, width).blocks());
    }

    /** Returns the header, which summarizes the whole cluster. */
    static List<StyledLine> header(TopSnapshot snapshot, int width) {
        ClusterSummary cluster = snapshot.cluster().summary();
        long stopped = snapshot.cluster().services().stream().filter(OverviewPage::isStopped).count();
        List<StyledLine> header =
                new ArrayList<>(List.of(StyledLine.of(TopText.heading(cluster, stopped), Style.BOLD)));
        header.addAll(StyledLine.wrap(TopText.tasks(cluster) + ' ' + TopText.usageSummary(snapshot.usage()), Style.DIM,
                width));
        return header;
    }

    /** True if the service is scaled to 0. A global job has no slots between its runs, but is not stopped. */
    private static boolean isStopped(ServiceSummary service) {
        return service.getGroup() == Group.GROUP_RUNS && service.getDesired() == 0 && !service.getRemoved()
                && (!service.getGlobal() || service.getNextRun().isEmpty());
    }

    static boolean matches(String filter, String... texts) {
        return Stream.of(texts)
                .anyMatch(text -> text.toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT)));
    }

    private static Row row(Explanation explanation) {
        return new Row(new RowSubject(RowSubject.Kind.CLUSTER, explanation.getCause()), Optional.empty(),
                explanation.getUrgency() == Urgency.URGENCY_WAITS ? Group.GROUP_WAITS : Group.GROUP_BROKEN, "cluster",
                StyledLine.EMPTY, "", Optional.empty(), explanation.getSummary(), detail(explanation));
    }

    private static Row row(NodeSummary node) {
        boolean running = node.getGroup() == Group.GROUP_RUNS;
        return new Row(RowSubject.of(node), Optional.empty(), node.getGroup(), node.getName(),
                StyledLine.of("node", Style.DIM), "",
                Optional.empty(), running ? "" : node.getExplanation().getSummary(),
                running ? TopText.state(node) : detail(node.getExplanation()));
    }

    private static Row row(ServiceSummary service, Optional<Usage> usage, TopSnapshot snapshot) {
        boolean running = service.getGroup() == Group.GROUP_RUNS;
        String summary = service.getExplanation().getSummary();
        String detail = detail(service.getExplanation());
        if (running) {
            summary = "";
            detail = TopText.shortImage(service) + (service.getNextRun().isEmpty() ? "" : ", " + service.getNextRun());
        } else if (service.getGroup() == Group.GROUP_ROLLING_OUT && service.hasRollout()) {
            detail = summary.isEmpty()
                    ? String.join(" · ", TopText.waitReasons(service.getRollout(), snapshot.clockMillis()))
                    : summary;
            summary = TopText.progress(service);
        } else if (summary.isEmpty()) {
            summary = service.getRemoved()
                    ? "is being removed"
                    : service.getJob() ? "is running" : "is starting " + TopText.shortImage(service);
        }
        return new Row(RowSubject.of(service), Optional.of(service), service.getGroup(),
                (service.getStack().isEmpty() ? "" : GAP) + TopText.nameInStack(service),
                TaskGlyphs.of(service.getCells(), running ? MAX_RUNNING_CELLS : MAX_CELLS),
                TopText.replicaCount(service), usage, summary, detail);
    }

    private static String detail(Explanation explanation) {
        return explanation.getLastOutputCount() > 0
                ? "| " + explanation.getLastOutputList().getLast()
                : explanation.getStep();
    }

    private int widest(Function<Row, StyledLine> part) {
        return rows.stream().map(part).mapToInt(StyledLine::width).max().orElse(0);
    }

    private List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        for (Map.Entry<Group, String> group : GROUPS) {
            List<Row> members = rows.stream().filter(row -> groupOf(row) == group.getKey() && !row.stopped()).toList();
            if (!members.isEmpty()) {
                StyledLine title = StyledLine.of("● ", TopText.style(group.getKey())).plus(group.getValue(), Style.BOLD)
                        .plus(" " + members.size(), Style.DIM);
                boolean measured = members.stream().anyMatch(row -> row.usage().isPresent());
                blocks.add(Block.of(StyledLine.EMPTY, measured
                        ? title.fit(TopPage.MARGIN + nameWidth + cellsWidth + countWidth + 2 * GAP.length())
                                .plus(TopText.USAGE_HEADING)
                        : title));
                addByStack(members, blocks);
            }
        }
        List<Row> stopped = rows.stream().filter(Row::stopped).toList();
        if (!stopped.isEmpty()) {
            blocks.add(Block.of(StyledLine.EMPTY,
                    StyledLine.of("○ ", Style.DIM).plus("Stopped", Style.BOLD).plus(" " + stopped.size(), Style.DIM)));
            addByStack(stopped, blocks);
        }
        return blocks;
    }

    /** Adds the rows without a stack, and then those of each stack below its name. */
    private void addByStack(List<Row> members, List<Block> blocks) {
        String stack = "";
        for (Row row : members.stream().sorted(Comparator.comparing(Row::stack)).toList()) {
            if (!row.stack().equals(stack)) {
                stack = row.stack();
                blocks.add(Block.of(StyledLine.of(GAP + stack, Style.DIM)));
            }
            blocks.add(new Block(Optional.of(row.subject()), lines(row)));
        }
    }

    /** Maps an unknown group from a newer manager to a known one, so that its rows are not hidden. */
    private static Group groupOf(Row row) {
        return GROUPS.stream().anyMatch(group -> group.getKey() == row.group()) ? row.group() : Group.GROUP_WAITS;
    }

    private List<StyledLine> lines(Row row) {
        StyledLine name = StyledLine.of(row.name(), Style.BOLD).fit(nameWidth).plus(GAP);
        if (row.stopped()) {
            return List.of(withDetail(name, row));
        }
        StyledLine stats = name.plus(row.cells().fit(cellsWidth)).plus(GAP)
                .plus(StyledLine.of(row.count(), row.group() == Group.GROUP_BROKEN ? Style.ERROR : Style.DIM)
                        .alignRight(countWidth))
                .plus(TopText.columns(row.usage())).plus(GAP);
        if (row.summary().isEmpty()) {
            return List.of(withDetail(stats, row));
        }
        boolean inline = width - stats.width() >= MIN_SUMMARY_WIDTH;
        StyledLine indent = StyledLine.EMPTY.fit(inline ? stats.width() : GAP.length());
        List<StyledLine> textLines =
                new ArrayList<>(StyledLine.wrap(row.summary(), Style.PLAIN, width - indent.width()));
        if (!row.detail().isEmpty()) {
            textLines.add(StyledLine.of(row.detail(), Style.DIM));
        }
        List<StyledLine> lines =
                new ArrayList<>(List.of(inline && !textLines.isEmpty() ? stats.plus(textLines.removeFirst()) : stats));
        textLines.stream().map(indent::plus).forEach(lines::add);
        return List.copyOf(lines);
    }

    /** Omits the image's name if the line is too long, because truncation would cut off the version or the next run. */
    private StyledLine withDetail(StyledLine start, Row row) {
        StyledLine line = start.plus(row.detail(), Style.DIM);
        if (line.width() <= width || row.service().isEmpty()) {
            return line;
        }
        ServiceSummary service = row.service().get();
        return start.plus(service.getNextRun().isEmpty() ? TopText.imageVersion(service) : service.getNextRun(),
                Style.DIM);
    }
}
