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
record ViewState(boolean nodes, String find, boolean typing, Optional<RowSubject> chosen, int top, Optional<Opened> opened) {

    static final ViewState START = list(false, "", false);

    private static final int LONGEST_FIND = 100;

    /**
     * An opened detail page.
     *
     * @param top the first visible line of the page
     */
    record Opened(RowSubject subject, int top) {}

    private static ViewState list(boolean nodes, String find, boolean typing) {
        return new ViewState(nodes, find, typing, Optional.empty(), 0, Optional.empty());
    }

    TopPage page(TopSnapshot sight, int width) {
        if (opened.isPresent()) {
            return DetailPage.of(sight, opened.get().subject(), width);
        }
        return nodes ? NodesPage.of(sight, find, width) : OverviewPage.of(sight, find, width);
    }

    /**
     * Returns the state after a key press; empty to quit.
     *
     * @param height the number of visible body lines
     */
    Optional<ViewState> press(KeyPress key, TopPage page, int height) {
        KeyPress.Kind meaning = typing ? key.kind() : key.meaning();
        if (meaning == KeyPress.Kind.INTERRUPT) {
            return Optional.empty();
        }
        return Optional.of(switch (meaning) {
            case TEXT -> typed(key.text());
            case ERASE -> typing && !find.isEmpty()
                    ? list(nodes, find.substring(0, find.offsetByCodePoints(find.length(), -1)), true)
                    : this;
            case UP -> moved(-1, page, height);
            case DOWN -> moved(1, page, height);
            case PAGE_UP -> moved(-height, page, height);
            case PAGE_DOWN -> moved(height, page, height);
            case HOME -> moved(-page.height(), page, height);
            case END -> moved(page.height(), page, height);
            case OPEN -> row(page).map(row -> new ViewState(nodes, find, false, Optional.of(row.subject()), top,
                    Optional.of(new Opened(row.subject(), 0)))).orElse(this);
            case BACK -> back();
            case TAB -> list(opened.isPresent() || !nodes, "", false);
            case REDRAW, INTERRUPT -> this;
        });
    }

    private ViewState typed(String text) {
        if (typing) {
            return find.length() < LONGEST_FIND ? list(nodes, find + text, true) : this;
        }
        return text.equals("/") ? list(nodes, "", true) : this;
    }

    private ViewState back() {
        if (opened.isPresent()) {
            return new ViewState(nodes, find, false, chosen, top, Optional.empty());
        }
        return typing || !find.isEmpty() ? new ViewState(nodes, "", false, chosen, 0, opened) : START;
    }

    /** Moves by the given number of lines; in a list, by at least one row. */
    private ViewState moved(int lines, TopPage page, int height) {
        if (opened.isPresent()) {
            int most = Math.max(0, page.height() - height);
            return new ViewState(nodes, find, typing, chosen, top, opened
                    .map(open -> new Opened(open.subject(), Math.clamp(firstSeen(page, height) + lines, 0, most))));
        }
        List<TopPage.Place> rows = page.rows();
        return row(page).map(here -> {
            TopPage.Place there = lines > 0
                    ? rows.stream().filter(row -> row.from() >= here.from() + lines).findFirst().orElse(rows.getLast())
                    : rows.reversed().stream().filter(row -> row.from() <= here.from() + lines).findFirst()
                            .orElse(rows.getFirst());
            return new ViewState(nodes, find, typing, Optional.of(there.subject()), firstSeen(page, height), opened);
        }).orElse(this);
    }

    /** Returns the selected row, or the first visible row if the selected one no longer exists. */
    Optional<TopPage.Place> row(TopPage page) {
        List<TopPage.Place> rows = page.rows();
        return rows.stream().filter(row -> chosen.equals(Optional.of(row.subject()))).findFirst()
                .or(() -> rows.stream().filter(row -> row.from() >= top).findFirst())
                .or(() -> rows.reversed().stream().findFirst());
    }

    /**
     * Returns the first visible line. Scrolls only as far as needed to show the selected row; for the first and last
     * rows, also shows the lines before and after them.
     */
    int firstSeen(TopPage page, int height) {
        int first = opened.map(Opened::top).orElse(top);
        Optional<TopPage.Place> row = row(page);
        if (row.isPresent()) {
            List<TopPage.Place> rows = page.rows();
            int from = row.get().equals(rows.getFirst()) ? 0 : row.get().from();
            int to = row.get().equals(rows.getLast()) ? page.height() : row.get().to();
            first = Math.min(Math.max(Math.min(first, from), to - height), row.get().from());
        }
        return Math.clamp(first, 0, Math.max(0, page.height() - height));
    }
}
