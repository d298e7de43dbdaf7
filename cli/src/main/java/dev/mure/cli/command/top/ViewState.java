package dev.mure.cli.command.top;

import java.util.List;
import java.util.Optional;

/**
 * Where the user is.
 *
 * @param nodes whether the list is that of the nodes
 * @param find what was typed to narrow the list
 * @param typing whether keys go into that
 * @param chosen empty until the user moves: the first row, whichever that is
 * @param top the first line of the list that is seen
 * @param opened shown in place of the list
 */
record ViewState(boolean nodes, String find, boolean typing, Optional<RowSubject> chosen, int top, Optional<Opened> opened) {

    static final ViewState START = list(false, "", false);

    private static final int LONGEST_FIND = 100;

    /** @param top the first line of its page that is seen */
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
     * Where a key leads; empty: out.
     *
     * @param height so many lines of the page's body are seen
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

    /** By so many lines; in a list by one row at least. */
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

    /** The one that is chosen; when that is gone, the first that is seen. */
    Optional<TopPage.Place> row(TopPage page) {
        List<TopPage.Place> rows = page.rows();
        return rows.stream().filter(row -> chosen.equals(Optional.of(row.subject()))).findFirst()
                .or(() -> rows.stream().filter(row -> row.from() >= top).findFirst())
                .or(() -> rows.reversed().stream().findFirst());
    }

    /** The page is moved no further than it takes to see the chosen row; with the first and the last what stands around them. */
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
