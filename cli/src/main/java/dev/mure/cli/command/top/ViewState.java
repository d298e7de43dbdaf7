package dev.mure.cli.command.top;

import java.util.List;
import java.util.Optional;

/**
 * The user's position in the UI.
 *
 * @param showsNodes true if the list shows nodes instead of the overview
 * @param filter the text typed to narrow the list
 * @param typing true if keys edit the filter
 * @param selected the selected row; empty until the user moves, and until then the first row counts as selected
 * @param top the first visible line of the list
 * @param opened the detail page shown instead of the list
 */
record ViewState(boolean showsNodes, String filter, boolean typing, Optional<RowSubject> selected, int top,
        Optional<Opened> opened) {

    static final ViewState INITIAL = list(false, "", false);

    private static final int MAX_FILTER_LENGTH = 100;

    /**
     * An opened detail page.
     *
     * @param top the first visible line of the page
     */
    record Opened(RowSubject subject, int top) {}

    private static ViewState list(boolean showsNodes, String filter, boolean typing) {
        return new ViewState(showsNodes, filter, typing, Optional.empty(), 0, Optional.empty());
    }

    TopPage page(TopSnapshot snapshot, int width) {
        if (opened.isPresent()) {
            return DetailPage.of(snapshot, opened.get().subject(), width);
        }
        return showsNodes ? NodesPage.of(snapshot, filter, width) : OverviewPage.of(snapshot, filter, width);
    }

    /**
     * Returns the state after a key press; empty to quit.
     *
     * @param height the number of visible body lines
     */
    Optional<ViewState> handleKey(KeyPress key, TopPage page, int height) {
        KeyPress.Kind command = typing ? key.kind() : key.command();
        if (command == KeyPress.Kind.INTERRUPT) {
            return Optional.empty();
        }
        return Optional.of(switch (command) {
            case TEXT -> handleText(key.text());
            case ERASE -> typing && !filter.isEmpty()
                    ? list(showsNodes, filter.substring(0, filter.offsetByCodePoints(filter.length(), -1)), true)
                    : this;
            case UP -> move(-1, page, height);
            case DOWN -> move(1, page, height);
            case PAGE_UP -> move(-height, page, height);
            case PAGE_DOWN -> move(height, page, height);
            case HOME -> move(-page.height(), page, height);
            case END -> move(page.height(), page, height);
            case OPEN -> selectedRow(page)
                    .map(row -> new ViewState(showsNodes, filter, false, Optional.of(row.subject()), top,
                            Optional.of(new Opened(row.subject(), 0))))
                    .orElse(this);
            case BACK -> back();
            case TAB -> list(opened.isPresent() || !showsNodes, "", false);
            case REDRAW, INTERRUPT -> this;
        });
    }

    private ViewState handleText(String text) {
        if (typing) {
            return filter.length() < MAX_FILTER_LENGTH ? list(showsNodes, filter + text, true) : this;
        }
        return text.equals("/") ? list(showsNodes, "", true) : this;
    }

    private ViewState back() {
        if (opened.isPresent()) {
            return new ViewState(showsNodes, filter, false, selected, top, Optional.empty());
        }
        return typing || !filter.isEmpty() ? new ViewState(showsNodes, "", false, selected, 0, opened) : INITIAL;
    }

    /** Moves by the given number of lines; in a list, by at least one row. */
    private ViewState move(int lines, TopPage page, int height) {
        if (opened.isPresent()) {
            int maxTop = Math.max(0, page.height() - height);
            return new ViewState(showsNodes, filter, typing, selected, top, opened
                    .map(open -> new Opened(open.subject(),
                            Math.clamp(firstVisibleLine(page, height) + lines, 0, maxTop))));
        }
        List<TopPage.RowPosition> rows = page.rows();
        return selectedRow(page).map(current -> {
            TopPage.RowPosition target = lines > 0
                    ? rows.stream().filter(row -> row.from() >= current.from() + lines).findFirst()
                            .orElse(rows.getLast())
                    : rows.reversed().stream().filter(row -> row.from() <= current.from() + lines).findFirst()
                            .orElse(rows.getFirst());
            return new ViewState(showsNodes, filter, typing, Optional.of(target.subject()),
                    firstVisibleLine(page, height), opened);
        }).orElse(this);
    }

    /** Returns the selected row, or the first visible row if the selected one no longer exists. */
    Optional<TopPage.RowPosition> selectedRow(TopPage page) {
        List<TopPage.RowPosition> rows = page.rows();
        return rows.stream().filter(row -> selected.equals(Optional.of(row.subject()))).findFirst()
                .or(() -> rows.stream().filter(row -> row.from() >= top).findFirst())
                .or(() -> rows.reversed().stream().findFirst());
    }

    /**
     * Returns the first visible line. Scrolls only as far as needed to show the selected row; for the first and last
     * rows, also shows the lines before and after them.
     */
    int firstVisibleLine(TopPage page, int height) {
        int first = opened.map(Opened::top).orElse(top);
        Optional<TopPage.RowPosition> row = selectedRow(page);
        if (row.isPresent()) {
            List<TopPage.RowPosition> rows = page.rows();
            int from = row.get().equals(rows.getFirst()) ? 0 : row.get().from();
            int to = row.get().equals(rows.getLast()) ? page.height() : row.get().to();
            first = Math.min(Math.max(Math.min(first, from), to - height), row.get().from());
        }
        return Math.clamp(first, 0, Math.max(0, page.height() - height));
    }
}
