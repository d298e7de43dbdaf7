package dev.mure.manager.api.control.overview;

import dev.mure.v1.Cell;
import dev.mure.v1.Cells;
import java.util.List;

/** Counts the cells of an overview by status. */
final class CellCounter {

    /** Above this number, cells are drawn as a bar instead of individually. */
    private static final int MAX_INDIVIDUAL_CELLS = 24;

    private CellCounter() {}

    static Cells of(List<Cell> cells) {
        Cells.Builder counts = Cells.newBuilder();
        for (Cell cell : cells) {
            switch (cell) {
                case CELL_RUNS -> counts.setRuns(counts.getRuns() + 1);
                case CELL_OLDER -> counts.setOlder(counts.getOlder() + 1);
                case CELL_STARTING -> counts.setStarting(counts.getStarting() + 1);
                case CELL_WAITING -> counts.setWaiting(counts.getWaiting() + 1);
                case CELL_FAILED -> counts.setFailed(counts.getFailed() + 1);
                case CELL_LOST -> counts.setLost(counts.getLost() + 1);
                case CELL_COMPLETED -> counts.setCompleted(counts.getCompleted() + 1);
                case CELL_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("no cell: " + cell);
            }
        }
        return (cells.size() <= MAX_INDIVIDUAL_CELLS ? counts.addAllEach(cells) : counts).build();
    }

    static void add(Cells.Builder sum, Cells other) {
        sum.setRuns(sum.getRuns() + other.getRuns())
                .setOlder(sum.getOlder() + other.getOlder())
                .setStarting(sum.getStarting() + other.getStarting())
                .setWaiting(sum.getWaiting() + other.getWaiting())
                .setFailed(sum.getFailed() + other.getFailed())
                .setLost(sum.getLost() + other.getLost())
                .setCompleted(sum.getCompleted() + other.getCompleted());
    }
}
