package dev.mure.cli.progress;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** Lines on a terminal that are redrawn in place. */
public final class RedrawnLines {
    private static final String ERASE_LINE = "\033[2K";
    private static final String INDENT = "    ";
    /** Lines that have scrolled off the screen cannot be redrawn. */
    private static final int MAX_ROWS = 3;

    private final PrintStream out;
    private final int columns;
    private List<String> drawn = List.of();

    /**
     * @param columns the terminal width; lines are truncated to it, because a wrapped line cannot be redrawn
     */
    public RedrawnLines(PrintStream out, int columns) {
        this.out = out;
        this.columns = columns;
    }

    /** Replaces the previously drawn lines. */
    public void show(List<String> newLines) {
        List<String> lines = newLines.stream().map(this::truncate).toList();
        if (lines.equals(drawn)) {
            return;
        }
        StringBuilder text = new StringBuilder();
        if (!drawn.isEmpty()) {
            text.append("\033[").append(drawn.size()).append('A');
        }
        for (int i = 0; i < Math.max(lines.size(), drawn.size()); i++) {
            text.append('\r').append(ERASE_LINE).append(i < lines.size() ? lines.get(i) : "").append('\n');
        }
        int surplus = drawn.size() - lines.size();
        if (surplus > 0) {
            text.append("\033[").append(surplus).append('A');
        }
        drawn = lines;
        out.append(text);
        out.flush();
    }

    /** Breaks a line between words, so that its end is not truncated unless it is very long. */
    public List<String> wrap(String line) {
        List<String> rows = new ArrayList<>();
        String rest = line;
        while (rows.size() < MAX_ROWS - 1 && rest.length() >= columns) {
            int space = rest.lastIndexOf(' ', columns - 1);
            if (space < INDENT.length()) {
                break;
            }
            rows.add(rest.substring(0, space).stripTrailing());
            rest = INDENT + rest.substring(space + 1);
        }
        rows.add(rest);
        return rows;
    }

    private String truncate(String line) {
        int maxWidth = Math.max(1, columns - 1);
        return line.codePointCount(0, line.length()) <= maxWidth
                ? line
                : line.substring(0, line.offsetByCodePoints(0, maxWidth - 1)) + "…";
    }
}
