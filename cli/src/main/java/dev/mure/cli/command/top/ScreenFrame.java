package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Look;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lays out a page for a given terminal size, with a header and a footer line. Pure. */
final class ScreenFrame {

    private final TopSnapshot sight;
    private final ViewState view;
    private final int rows;
    private final int width;
    private final TopPage page;
    private final List<StyledLine> head;
    private final int height;

    ScreenFrame(TopSnapshot sight, ViewState view, int rows, int columns) {
        this.sight = sight;
        this.view = view;
        this.rows = rows;
        // Leave the last column empty, because terminals handle it inconsistently.
        width = Math.max(1, columns - 1);
        page = view.page(sight, width);
        head = head(sight, page, width).limit(Math.max(1, rows / 3)).toList();
        height = Math.max(1, rows - head.size() - 1);
    }

    /** Renders all services and nodes without scrolling, for a file or a pipe. */
    static List<StyledLine> whole(TopSnapshot sight, int width) {
        TopPage overview = OverviewPage.of(sight, "", width);
        return Stream.of(head(sight, overview, width), overview.lines(Optional.empty()).stream(),
                NodesPage.of(sight, "", width).lines(Optional.empty()).stream(),
                Stream.of(TaskGlyphs.legend(sight.picture().cluster().getCells())).filter(line -> line.width() > 0))
                .flatMap(lines -> lines)
                .toList();
    }

    private static Stream<StyledLine> head(TopSnapshot sight, TopPage page, int width) {
        return Stream.concat(
                sight.doubt().stream().flatMap(doubt -> StyledLine.wrapped(doubt, Look.WAITS, width).stream().limit(2)),
                page.head().stream());
    }

    /** Returns the view state after a key press; empty to quit. */
    Optional<ViewState> press(KeyPress key) {
        return view.press(key, page, height);
    }

    /** Returns exactly one line per terminal row, each truncated to the width. */
    List<StyledLine> lines() {
        int first = view.firstSeen(page, height);
        List<StyledLine> lines = new ArrayList<>(head);
        page.lines(view.row(page).map(TopPage.Place::subject)).stream().skip(first).limit(height).forEach(lines::add);
        lines.addAll(Collections.nCopies(head.size() + height - lines.size(), StyledLine.EMPTY));
        lines.add(foot(Math.max(0, page.height() - first - height)));
        boolean doubted = sight.doubt().isPresent();
        return lines.stream().limit(rows).map(line -> (doubted ? line.paled() : line).cut(width)).toList();
    }

    /** Returns the footer: key hints and, if they fit on the right, the number of lines below or else the legend. */
    private StyledLine foot(int below) {
        StyledLine keys = keys();
        StyledLine right = below > 0
                ? StyledLine.of("↓ " + TopText.count(below, "more line"), Look.FAINT)
                : TaskGlyphs.legend(sight.picture().cluster().getCells());
        return keys.width() + right.width() <= width ? keys.plus(right.right(width - keys.width())) : keys;
    }

    private StyledLine keys() {
        if (view.opened().isPresent()) {
            return hints("↑↓ scroll", "esc back", "q quit");
        }
        if (view.typing()) {
            return StyledLine.of("/" + view.find() + "▏  ", Look.STRONG).plus(hints("↑↓ move", "enter open", "esc all"));
        }
        return view.find().isEmpty()
                ? hints("↑↓ move", "enter open", "/ find", view.nodes() ? "n services" : "n nodes", "q quit")
                : StyledLine.of("/" + view.find() + "  ", Look.STRONG)
                        .plus(hints("↑↓ move", "enter open", "esc all", "q quit"));
    }

    /** Formats hints, each a key followed by its action. */
    private static StyledLine hints(String... hints) {
        return Stream.of(hints)
                .map(hint -> StyledLine.of(hint.substring(0, hint.indexOf(' ')))
                        .plus(hint.substring(hint.indexOf(' ')) + "  ", Look.FAINT))
                .reduce(StyledLine.EMPTY, StyledLine::plus);
    }
}
