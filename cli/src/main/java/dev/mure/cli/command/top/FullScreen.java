package dev.mure.cli.command.top;

import dev.mure.cli.process.Terminal;
import java.io.PrintStream;
import java.util.List;

/** Draws on the terminal's alternate screen. Closing it, from any thread, restores the previous content. */
final class FullScreen implements AutoCloseable {

    /** Switches to the alternate screen, hides the cursor and disables line wrapping. */
    private static final String ENTER = "\033[?1049h\033[?25l\033[?7l";
    private static final String LEAVE = "\033[m\033[?7h\033[?25h\033[?1049l";

    private final Terminal terminal;
    private final PrintStream out;
    private final boolean coloured;
    private List<String> drawn = List.of();
    private boolean entered;
    private boolean closed;

    FullScreen(Terminal terminal, PrintStream out, boolean coloured) {
        this.terminal = terminal;
        this.out = out;
        this.coloured = coloured;
    }

    /** Redraws the lines that have changed. */
    synchronized void show(List<StyledLine> lines) {
        if (closed) {
            return;
        }
        List<String> rendered = lines.stream().map(line -> line.print(coloured)).toList();
        StringBuilder text = new StringBuilder(entered ? "" : ENTER);
        for (int row = 0; row < rendered.size(); row++) {
            if (row >= drawn.size() || !drawn.get(row).equals(rendered.get(row))) {
                text.append("\033[").append(row + 1).append(";1H").append(rendered.get(row)).append("\033[K");
            }
        }
        entered = true;
        drawn = rendered;
        out.append(text).flush();
    }

    /** Marks the screen content as unknown, so that the next frame is drawn in full. */
    synchronized void invalidate() {
        drawn = List.of();
    }

    @Override
    public synchronized void close() {
        boolean leave = entered && !closed;
        closed = true;
        try (terminal) {
            if (leave) {
                out.append(LEAVE).flush();
            }
        }
    }
}
