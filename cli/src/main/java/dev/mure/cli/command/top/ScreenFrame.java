package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lays out a page for a given terminal size, with a header and a footer line. Pure. */
final class ScreenFrame {

    private final TopSnapshot snapshot;
    private final ViewState view;
    private final int rows;
    private final int width;
    private final TopPage page;
    private final List<StyledLine> header;
    private final int bodyHeight;

    ScreenFrame(TopSnapshot snapshot, ViewState view, int rows, int columns) {
        this.snapshot = snapshot;
        this.view = view;
        this.rows = rows;
        // Leave the last column empty, because terminals handle it inconsistently.
        width = Math.max(1, columns - 1);
        page = view.page(snapshot, width);
        header = header(snapshot, page, width).limit(Math.max(1, rows / 3)).toList();
        bodyHeight = Math.max(1, rows - header.size() - 1);
    }

    /** Renders all services and nodes without scrolling, for a file or a pipe. */
    static List<StyledLine> renderAll(TopSnapshot snapshot, int width) {
        TopPage overview = OverviewPage.of(snapshot, "", width);
        return Stream.of(header(snapshot, overview, width), overview.lines(Optional.empty()).stream(),
                NodesPage.of(snapshot, "", width).lines(Optional.empty()).stream(),
                Stream.of(TaskGlyphs.legend(snapshot.cluster().summary().getCells())).filter(line -> line.width() > 0))
                .flatMap(lines -> lines)
                .toList();
    }

    private static Stream<StyledLine> header(TopSnapshot snapshot, TopPage page, int width) {
        return Stream.concat(
                snapshot.stalenessWarning().stream()
                        .flatMap(warning -> StyledLine.wrap(warning, Style.WARNING, width).stream().limit(2)),
                page.header().stream());
    }

    /** Returns the view state after a key press; empty to quit. */
    Optional<ViewState> handleKey(KeyPress key) {
        return view.handleKey(key, page, bodyHeight);
    }

    /** Returns exactly one line per terminal row, each truncated to the width. */
    List<StyledLine> lines() {
        int first = view.firstVisibleLine(page, bodyHeight);
        List<StyledLine> lines = new ArrayList<>(header);
        page.lines(view.selectedRow(page).map(TopPage.RowPosition::subject)).stream().skip(first).limit(bodyHeight)
                .forEach(lines::add);
        lines.addAll(Collections.nCopies(header.size() + bodyHeight - lines.size(), StyledLine.EMPTY));
        lines.add(footer(Math.max(0, page.height() - first - bodyHeight)));
        boolean stale = snapshot.stalenessWarning().isPresent();
        return lines.stream().limit(rows).map(line -> (stale ? line.dimmed() : line).truncate(width)).toList();
    }

    /** Returns the footer: key hints and, if they fit on the right, the number of lines below or else the legend. */
    private StyledLine footer(int linesBelow) {
        StyledLine keys = keyHints();
        StyledLine right = linesBelow > 0
                ? StyledLine.of("↓ " + TopText.count(linesBelow, "more line"), Style.DIM)
                : TaskGlyphs.legend(snapshot.cluster().summary().getCells());
        return keys.width() + right.width() <= width ? keys.plus(right.alignRight(width - keys.width())) : keys;
    }

    private StyledLine keyHints() {
        if (view.opened().isPresent()) {
            return hints("↑↓ scroll", "esc back", "q quit");
        }
        if (view.typing()) {
            return StyledLine.of("/" + view.filter() + "▏  ", Style.BOLD)
                    .plus(hints("↑↓ move", "enter open", "esc all"));
        }
        return view.filter().isEmpty()
                ? hints("↑↓ move", "enter open", "/ search", view.showsNodes() ? "n services" : "n nodes", "q quit")
                : StyledLine.of("/" + view.filter() + "  ", Style.BOLD)
                        .plus(hints("↑↓ move", "enter open", "esc all", "q quit"));
    }

    /** Formats hints, each a key followed by its action. */
    private static StyledLine hints(String... hints) {
        return Stream.of(hints)
                .map(hint -> StyledLine.of(hint.substring(0, hint.indexOf(' ')))
                        .plus(hint.substring(hint.indexOf(' ')) + "  ", Style.DIM))
                .reduce(StyledLine.EMPTY, StyledLine::plus);
    }
}
