package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
import dev.mure.v1.Cell;
import dev.mure.v1.Cells;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Draws each task as a cell, as in the web UI. Each kind has its own shape, so that kinds are distinguishable without
 * colour.
 */
final class TaskGlyphs {

    private static final int BAR_WIDTH = 12;

    private record Kind(Cell cell, String glyph, String barGlyph, Style style, String label,
            ToIntFunction<Cells> count) {}

    private static final List<Kind> KINDS = List.of(
            new Kind(Cell.CELL_RUNS, "■", "█", Style.OK, "running", Cells::getRuns),
            new Kind(Cell.CELL_COMPLETED, "✓", "✓", Style.OK, "completed", Cells::getCompleted),
            new Kind(Cell.CELL_STARTING, "◧", "▄", Style.OK, "starting", Cells::getStarting),
            new Kind(Cell.CELL_OLDER, "□", "░", Style.OUTDATED, "on an older revision", Cells::getOlder),
            new Kind(Cell.CELL_WAITING, "◌", "◌", Style.WARNING, "waiting for a node", Cells::getWaiting),
            new Kind(Cell.CELL_FAILED, "✗", "✗", Style.ERROR, "failed", Cells::getFailed),
            new Kind(Cell.CELL_LOST, "▨", "▨", Style.DIM, "its node is down", Cells::getLost));

    private TaskGlyphs() {}

    static StyledLine of(Cell cell) {
        return kind(cell).map(kind -> StyledLine.of(kind.glyph(), kind.style())).orElseGet(() -> StyledLine.of("?"));
    }

    static String label(Cell cell) {
        return kind(cell).map(Kind::label).orElse("");
    }

    /** Returns one glyph per task, or a proportional bar if there are more than {@code max} tasks. */
    static StyledLine of(Cells cells, int max) {
        return cells.getEachCount() == count(cells) && count(cells) <= max
                ? cells.getEachList().stream().map(TaskGlyphs::of).reduce(StyledLine.EMPTY, StyledLine::plus)
                : bar(cells);
    }

    static int count(Cells cells) {
        return KINDS.stream().mapToInt(kind -> kind.count().applyAsInt(cells)).sum();
    }

    /** Returns the legend for the kinds that are present. */
    static StyledLine legend(Cells cells) {
        return presentKinds(cells).stream()
                .map(kind -> of(kind.cell()).plus(" " + kind.label() + "  ", Style.DIM))
                .reduce(StyledLine.EMPTY, StyledLine::plus);
    }

    /**
     * Builds the bar. Each kind present gets one column and the rest are divided proportionally, so that one failed
     * task in a thousand stays visible.
     */
    private static StyledLine bar(Cells cells) {
        List<Kind> present = presentKinds(cells);
        int shared = BAR_WIDTH - present.size();
        long counted = 0;
        long allotted = 0;
        StyledLine bar = StyledLine.EMPTY;
        for (Kind kind : present) {
            counted += kind.count().applyAsInt(cells);
            long due = Math.round((double) shared * counted / count(cells));
            bar = bar.plus(kind.barGlyph().repeat((int) (1 + due - allotted)), kind.style());
            allotted = due;
        }
        return bar;
    }

    private static List<Kind> presentKinds(Cells cells) {
        return KINDS.stream().filter(kind -> kind.count().applyAsInt(cells) > 0).toList();
    }

    private static Optional<Kind> kind(Cell cell) {
        return KINDS.stream().filter(kind -> kind.cell() == cell).findAny();
    }
}
