package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Look;
import dev.mure.cli.command.top.TopPage.Block;
import dev.mure.cli.format.ExplanationText;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.docker.DockerText;
import dev.mure.v1.Cell;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.TaskView;
import dev.mure.v1.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The page of an opened row: its full {@code mure explain} output, and its tasks with their resource usage. */
final class DetailPage {

    private static final int MOST_CELLS = 24;
    private static final String GAP = "  ";

    private final TopSnapshot sight;
    private final int width;
    private final List<StyledLine> head = new ArrayList<>();
    private final List<StyledLine> body = new ArrayList<>();

    private DetailPage(TopSnapshot sight, int width) {
        this.sight = sight;
        this.width = width;
    }

    static TopPage of(TopSnapshot sight, RowSubject subject, int width) {
        DetailPage page = new DetailPage(sight, width);
        switch (subject.kind()) {
            case SERVICE -> sight.picture().service(subject.id()).ifPresent(page::service);
            case NODE -> sight.picture().node(subject.id()).ifPresent(page::node);
            case CLUSTER -> {
                page.head.addAll(OverviewPage.head(sight, width));
                sight.picture().cluster().getExplanationsList().forEach(page::explain);
            }
        }
        return new TopPage(page.head.isEmpty() ? List.of(StyledLine.of("It was removed.", Look.STRONG)) : page.head,
                List.of(new Block(Optional.empty(), page.body)));
    }

    private void service(ServiceSummary service) {
        head.add(StyledLine.of(service.getName() + GAP, Look.STRONG).plus(TaskGlyphs.of(service.getCells(), MOST_CELLS))
                .plus(GAP + TopText.share(service)));
        head.addAll(StyledLine.wrapped(DockerText.familiar(service.getImage()) + ", revision " + service.getRevision()
                + (service.getStack().isEmpty() ? "" : ", of stack " + service.getStack()) + ". "
                + TopText.use(sight.usage()), Look.FAINT, width));
        if (service.hasRollout()) {
            body.add(StyledLine.EMPTY);
            body.addAll(StyledLine.wrapped(TopText.progress(service), Look.PLAIN, width));
            TopText.waits(service.getRollout(), sight.clockMillis())
                    .forEach(wait -> body.addAll(StyledLine.wrapped(GAP + wait, Look.FAINT, width)));
        }
        troubles(service.hasExplanation() ? List.of(service.getExplanation()) : List.of());
        tasks();
    }

    private void node(NodeSummary node) {
        head.add(StyledLine.of(node.getName() + GAP, Look.STRONG).plus(NodesPage.state(node)).plus(GAP)
                .plus(TaskGlyphs.of(node.getCells(), MOST_CELLS)));
        head.addAll(StyledLine.wrapped("Set aside: " + TopText.setAside(node) + ". " + TopText.use(sight.usage()), Look.FAINT,
                width));
        troubles(node.hasExplanation() ? List.of(node.getExplanation()) : List.of());
        tasks();
    }

    /**
     * Adds the explanations.
     *
     * @param fallback the explanations from the watch, shown until the full list arrives
     */
    private void troubles(List<Explanation> known) {
        sight.answers().explained().map(ExplainResponse::getExplanationsList).orElse(known).forEach(this::explain);
    }

    private void explain(Explanation trouble) {
        body.add(StyledLine.EMPTY);
        Look look = switch (trouble.getUrgency()) {
            case URGENCY_BROKEN -> Look.BAD;
            case URGENCY_WAITS -> Look.WAITS;
            case URGENCY_NOTE, URGENCY_UNSPECIFIED, UNRECOGNIZED -> Look.PLAIN;
        };
        for (String line : ExplanationText.whole(trouble)) {
            body.addAll(StyledLine.wrapped(line, look, width));
            look = Look.PLAIN;
        }
    }

    private void tasks() {
        body.add(StyledLine.EMPTY);
        if (sight.answers().tasks().isEmpty()) {
            body.add(StyledLine.of("Asking for its tasks …", Look.FAINT));
            return;
        }
        ListTasksResponse listed = sight.answers().tasks().get();
        List<TaskView> tasks = listed.getTasksList().stream()
                .filter(task -> task.getCell() != Cell.CELL_UNSPECIFIED)
                .sorted(Comparator.comparing(DetailPage::name, NaturalOrder::compare))
                .toList();
        Map<String, Usage> usage = sight.usage().getTasksList().stream()
                .collect(Collectors.toMap(TaskUsage::getTaskId, TaskUsage::getUsage, (first, _) -> first));
        StyledLine title = StyledLine.of("Tasks", Look.STRONG).plus(" " + tasks.size(), Look.FAINT);
        int nameWidth = Math.max(title.width(), widest(tasks, DetailPage::name, width / 3));
        int nodeWidth = Math.max("NODE".length(), widest(tasks, TaskView::getNodeName, width / 4));
        body.add(tasks.isEmpty()
                ? title
                : title.fit(2 + nameWidth).plus(GAP).plus(StyledLine.of("NODE", Look.FAINT).fit(nodeWidth))
                        .plus(TopText.USAGE_HEADING));
        for (TaskView task : tasks) {
            body.add(TaskGlyphs.of(task.getCell()).plus(" ").plus(StyledLine.of(name(task)).fit(nameWidth)).plus(GAP)
                    .plus(StyledLine.of(task.getNodeName()).fit(nodeWidth))
                    .plus(TopText.columns(Optional.ofNullable(usage.get(task.getTask().getId()))))
                    .plus(GAP + TaskGlyphs.word(task.getCell()), Look.FAINT));
        }
        if (!listed.getNextPageToken().isEmpty()) {
            body.add(StyledLine.of("There are more: 'mure service ps' and 'mure node ps' list all.", Look.FAINT));
        }
    }

    private static int widest(List<TaskView> tasks, Function<TaskView, String> text, int most) {
        return Math.min(most, tasks.stream().map(text).map(StyledLine::of).mapToInt(StyledLine::width).max().orElse(0));
    }

    private static String name(TaskView task) {
        return task.getServiceName() + '.'
                + (task.getGlobal() ? task.getNodeName() : Integer.toString(task.getTask().getSlot()));
    }
}
