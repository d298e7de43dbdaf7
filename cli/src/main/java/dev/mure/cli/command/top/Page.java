package dev.mure.cli.command.top;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What there is to show, however high the screen is.
 *
 * @param head stays where it is
 * @param body scrolls
 */
record Page(List<Line> head, List<Block> body) {

    /**
     * Lines that belong together.
     *
     * @param subject present if it is a row that can be chosen; its lines leave their first columns to the mark of that
     */
    record Block(Optional<Subject> subject, List<Line> lines) {

        static Block of(Line... lines) {
            return new Block(Optional.empty(), List.of(lines));
        }
    }

    /** A row, from its first line up to the one behind its last. */
    record Place(Subject subject, int from, int to) {}

    private static final String INDENT = "  ";
    static final int MARGIN = 2;

    List<Place> rows() {
        List<Place> rows = new ArrayList<>();
        int line = 0;
        for (Block block : body) {
            if (block.subject().isPresent()) {
                rows.add(new Place(block.subject().get(), line, line + block.lines().size()));
            }
            line += block.lines().size();
        }
        return rows;
    }

    int height() {
        return body.stream().mapToInt(block -> block.lines().size()).sum();
    }

    /** The body, with a mark at one row. */
    List<Line> lines(Optional<Subject> chosen) {
        List<Line> lines = new ArrayList<>();
        for (Block block : body) {
            Line margin = Line.EMPTY;
            if (block.subject().isPresent()) {
                margin = block.subject().equals(chosen) ? Line.of("▌ ", Line.Look.STRONG) : Line.of(INDENT);
            }
            block.lines().stream().map(margin::plus).forEach(lines::add);
        }
        return lines;
    }
}
