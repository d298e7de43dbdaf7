package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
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

/** The page of an opened row: its {@code mure explain} output, its domains, and its tasks with their resource usage. */
final class DetailPage {

    private static final int MAX_CELLS = 24;
    private static final String GAP = "  ";

    private final TopSnapshot snapshot;
    private final int width;
    private final List<StyledLine> header = new ArrayList<>();
    private final List<StyledLine> body = new ArrayList<>();

    private DetailPage(TopSnapshot snapshot, int width) {
        this.snapshot = snapshot;
        this.width = width;
    }

    static TopPage of(TopSnapshot snapshot, RowSubject subject, int width) {
        DetailPage page = new DetailPage(snapshot, width);
        switch (subject.kind()) {
            case SERVICE -> snapshot.cluster().service(subject.id()).ifPresent(page::addService);
            case NODE -> snapshot.cluster().node(subject.id()).ifPresent(page::addNode);
            case CLUSTER -> {
                page.header.addAll(OverviewPage.header(snapshot, width));
                snapshot.cluster().summary().getExplanationsList().forEach(page::addExplanation);
            }
        }
        return new TopPage(page.header.isEmpty() ? List.of(StyledLine.of("It was removed.", Style.BOLD)) : page.header,
                List.of(new Block(Optional.empty(), page.body)));
    }

    private void addService(ServiceSummary service) {
        header.add(StyledLine.of(service.getName() + GAP, Style.BOLD).plus(TaskGlyphs.of(service.getCells(), MAX_CELLS))
                .plus(GAP + TopText.replicaCount(service)));
        header.addAll(
                StyledLine.wrap(DockerText.withoutDigest(service.getImage()) + ", revision " + service.getRevision()
                        + (service.getStack().isEmpty() ? "" : ", in stack " + service.getStack()) + ". "
                        + TopText.usageSummary(snapshot.usage()), Style.DIM, width));
        if (service.hasRollout()) {
            body.add(StyledLine.EMPTY);
            body.addAll(StyledLine.wrap(TopText.progress(service), Style.PLAIN, width));
            TopText.waitReasons(service.getRollout(), snapshot.clockMillis())
                    .forEach(wait -> body.addAll(StyledLine.wrap(GAP + wait, Style.DIM, width)));
        }
        addExplanations(service.hasExplanation() ? List.of(service.getExplanation()) : List.of());
        snapshot.details().domains().ifPresent(domains -> body.addAll(DomainLines.of(domains, width)));
        addTasks();
    }

    private void addNode(NodeSummary node) {
        header.add(StyledLine.of(node.getName() + GAP, Style.BOLD).plus(NodesPage.state(node)).plus(GAP)
                .plus(TaskGlyphs.of(node.getCells(), MAX_CELLS)));
        header.addAll(StyledLine.wrap(
                "Reserved: " + TopText.reservations(node) + ". " + TopText.usageSummary(snapshot.usage()), Style.DIM,
                width));
        addExplanations(node.hasExplanation() ? List.of(node.getExplanation()) : List.of());
        addTasks();
    }

    /**
     * Adds the explanations.
     *
     * @param fallback the explanations from the watch, shown until the full list arrives
     */
    private void addExplanations(List<Explanation> fallback) {
        snapshot.details().explanations().map(ExplainResponse::getExplanationsList).orElse(fallback)
                .forEach(this::addExplanation);
    }

    private void addExplanation(Explanation explanation) {
        body.add(StyledLine.EMPTY);
        Style style = switch (explanation.getUrgency()) {
            case URGENCY_BROKEN -> Style.ERROR;
            case URGENCY_WAITS -> Style.WARNING;
            case URGENCY_NOTE, URGENCY_UNSPECIFIED, UNRECOGNIZED -> Style.PLAIN;
        };
        for (String line : ExplanationText.detailed(explanation)) {
            body.addAll(StyledLine.wrap(line, style, width));
            style = Style.PLAIN;
        }
    }

    private void addTasks() {
        body.add(StyledLine.EMPTY);
        if (snapshot.details().tasks().isEmpty()) {
            body.add(StyledLine.of("Loading tasks …", Style.DIM));
            return;
        }
        ListTasksResponse response = snapshot.details().tasks().get();
        List<TaskView> tasks = response.getTasksList().stream()
                .filter(task -> task.getCell() != Cell.CELL_UNSPECIFIED)
                .sorted(Comparator.comparing(DetailPage::name, NaturalOrder::compare))
                .toList();
        Map<String, Usage> usage = snapshot.usage().getTasksList().stream()
                .collect(Collectors.toMap(TaskUsage::getTaskId, TaskUsage::getUsage, (first, _) -> first));
        StyledLine title = StyledLine.of("Tasks", Style.BOLD).plus(" " + tasks.size(), Style.DIM);
        int nameWidth = Math.max(title.width(), widest(tasks, DetailPage::name, width / 3));
        int nodeWidth = Math.max("NODE".length(), widest(tasks, TaskView::getNodeName, width / 4));
        body.add(tasks.isEmpty()
                ? title
                : title.fit(2 + nameWidth).plus(GAP).plus(StyledLine.of("NODE", Style.DIM).fit(nodeWidth))
                        .plus(TopText.USAGE_HEADING));
        for (TaskView task : tasks) {
            body.add(TaskGlyphs.of(task.getCell()).plus(" ").plus(StyledLine.of(name(task)).fit(nameWidth)).plus(GAP)
                    .plus(StyledLine.of(task.getNodeName()).fit(nodeWidth))
                    .plus(TopText.columns(Optional.ofNullable(usage.get(task.getTask().getId()))))
                    .plus(GAP + TaskGlyphs.label(task.getCell()), Style.DIM));
        }
        if (!response.getNextPageToken().isEmpty()) {
            body.add(StyledLine.of("More tasks exist: 'mure service ps' and 'mure node ps' list them all.", Style.DIM));
        }
    }

    private static int widest(List<TaskView> tasks, Function<TaskView, String> text, int max) {
        return Math.min(max, tasks.stream().map(text).map(StyledLine::of).mapToInt(StyledLine::width).max().orElse(0));
    }

    private static String name(TaskView task) {
        return task.getServiceName() + '.'
                + (task.getGlobal() ? task.getNodeName() : Integer.toString(task.getTask().getSlot()));
    }
}
