package dev.mure.cli.command.top;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The content of a page, independent of the screen height.
 *
 * @param header the fixed lines at the top
 * @param body the scrolling blocks
 */
record TopPage(List<StyledLine> header, List<Block> body) {

    /**
     * A group of lines.
     *
     * @param subject present if the block is a selectable row; its lines then reserve their first columns for the
     *     selection marker
     */
    record Block(Optional<RowSubject> subject, List<StyledLine> lines) {

        static Block of(StyledLine... lines) {
            return new Block(Optional.empty(), List.of(lines));
        }
    }

    /** The position of a row: from its first line (inclusive) to the line after its last. */
    record RowPosition(RowSubject subject, int from, int to) {}

    private static final String INDENT = "  ";
    static final int MARGIN = 2;

    List<RowPosition> rows() {
        List<RowPosition> rows = new ArrayList<>();
        int line = 0;
        for (Block block : body) {
            if (block.subject().isPresent()) {
                rows.add(new RowPosition(block.subject().get(), line, line + block.lines().size()));
            }
            line += block.lines().size();
        }
        return rows;
    }

    int height() {
        return body.stream().mapToInt(block -> block.lines().size()).sum();
    }

    /** Returns the body, with a marker at the selected row. */
    List<StyledLine> lines(Optional<RowSubject> selected) {
        List<StyledLine> lines = new ArrayList<>();
        for (Block block : body) {
            StyledLine margin = StyledLine.EMPTY;
            if (block.subject().isPresent()) {
                margin = block.subject().equals(selected)
                        ? StyledLine.of("▌ ", StyledLine.Style.BOLD)
                        : StyledLine.of(INDENT);
            }
            block.lines().stream().map(margin::plus).forEach(lines::add);
        }
        return lines;
    }
}
