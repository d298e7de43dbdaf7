package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Look;
import dev.mure.v1.Cell;
import dev.mure.v1.Cells;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/** A task is a cell, as in the pages. Each kind has a shape of its own, so that it is told without colours too. */
final class TaskGlyphs {

    private static final int BAR = 12;

    private record Kind(Cell cell, String mark, String inBar, Look look, String word, ToIntFunction<Cells> count) {}

    private static final List<Kind> KINDS = List.of(
            new Kind(Cell.CELL_RUNS, "■", "█", Look.GOOD, "runs", Cells::getRuns),
            new Kind(Cell.CELL_COMPLETED, "✓", "✓", Look.GOOD, "completed", Cells::getCompleted),
            new Kind(Cell.CELL_STARTING, "◧", "▄", Look.GOOD, "starting", Cells::getStarting),
            new Kind(Cell.CELL_OLDER, "□", "░", Look.OLD, "runs an older revision", Cells::getOlder),
            new Kind(Cell.CELL_WAITING, "◌", "◌", Look.WAITS, "waits for a node", Cells::getWaiting),
            new Kind(Cell.CELL_FAILED, "✗", "✗", Look.BAD, "failed", Cells::getFailed),
            new Kind(Cell.CELL_LOST, "▨", "▨", Look.FAINT, "its node is down", Cells::getLost));

    private TaskGlyphs() {}

    static StyledLine of(Cell cell) {
        return kind(cell).map(kind -> StyledLine.of(kind.mark(), kind.look())).orElseGet(() -> StyledLine.of("?"));
    }

    static String word(Cell cell) {
        return kind(cell).map(Kind::word).orElse("");
    }

    /** Each by itself, or one bar of shares where there are more than so many. */
    static StyledLine of(Cells cells, int most) {
        return cells.getEachCount() == count(cells) && count(cells) <= most
                ? cells.getEachList().stream().map(TaskGlyphs::of).reduce(StyledLine.EMPTY, StyledLine::plus)
                : bar(cells);
    }

    static int count(Cells cells) {
        return KINDS.stream().mapToInt(kind -> kind.count().applyAsInt(cells)).sum();
    }

    /** What the kinds mean of which there are any. */
    static StyledLine legend(Cells cells) {
        return present(cells).stream()
                .map(kind -> of(kind.cell()).plus(" " + kind.word() + "  ", Look.FAINT))
                .reduce(StyledLine.EMPTY, StyledLine::plus);
    }

    /** One failed task among a thousand is seen: each kind has a column, and the others are shared out. */
    private static StyledLine bar(Cells cells) {
        List<Kind> present = present(cells);
        int shared = BAR - present.size();
        long counted = 0;
        long given = 0;
        StyledLine bar = StyledLine.EMPTY;
        for (Kind kind : present) {
            counted += kind.count().applyAsInt(cells);
            long due = Math.round((double) shared * counted / count(cells));
            bar = bar.plus(kind.inBar().repeat((int) (1 + due - given)), kind.look());
            given = due;
        }
        return bar;
    }

    private static List<Kind> present(Cells cells) {
        return KINDS.stream().filter(kind -> kind.count().applyAsInt(cells) > 0).toList();
    }

    private static Optional<Kind> kind(Cell cell) {
        return KINDS.stream().filter(kind -> kind.cell() == cell).findAny();
    }
}
