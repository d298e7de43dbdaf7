package dev.mure.cli.progress;

import dev.mure.cli.process.CliEnvironment;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Shows lines of progress: redrawn on a terminal, and otherwise as the lines that are new. */
public final class WaitProgress {

    private final PrintStream out;
    private final boolean quiet;
    private final boolean terminal;
    private final RedrawnLines screen;
    private Set<String> shownKeys = Set.of();

    public WaitProgress(CliEnvironment environment, boolean quiet) {
        this.out = environment.out();
        this.quiet = quiet;
        this.terminal = environment.screen().isTerminal();
        this.screen = new RedrawnLines(out, terminal ? environment.screen().columns() : 0);
    }

    public void show(List<Wait> lines) {
        if (quiet) {
            return;
        }
        if (terminal) {
            screen.show(lines.stream().flatMap(line -> screen.wrap(line.line()).stream()).toList());
            return;
        }
        Set<String> keys = new HashSet<>();
        for (Wait line : lines) {
            keys.add(line.key());
            if (!shownKeys.contains(line.key())) {
                out.append(line.line()).append('\n');
            }
        }
        out.flush();
        shownKeys = keys;
    }

    /** Makes room for lines that stay. The progress is redrawn below them. */
    public void clear() {
        if (terminal) {
            screen.show(List.of());
        }
        out.flush();
    }
}
