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
record TopPage(List<StyledLine> head, List<Block> body) {

    /**
     * Lines that belong together.
     *
     * @param subject present if it is a row that can be chosen; its lines leave their first columns to the mark of that
     */
    record Block(Optional<RowSubject> subject, List<StyledLine> lines) {

        static Block of(StyledLine... lines) {
            return new Block(Optional.empty(), List.of(lines));
        }
    }

    /** A row, from its first line up to the one behind its last. */
    record Place(RowSubject subject, int from, int to) {}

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
    List<StyledLine> lines(Optional<RowSubject> chosen) {
        List<StyledLine> lines = new ArrayList<>();
        for (Block block : body) {
            StyledLine margin = StyledLine.EMPTY;
            if (block.subject().isPresent()) {
                margin = block.subject().equals(chosen) ? StyledLine.of("▌ ", StyledLine.Look.STRONG) : StyledLine.of(INDENT);
            }
            block.lines().stream().map(margin::plus).forEach(lines::add);
        }
        return lines;
    }
}
