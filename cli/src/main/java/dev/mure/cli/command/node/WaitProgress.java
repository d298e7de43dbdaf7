package dev.mure.cli.command.node;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.progress.RedrawnLines;
import dev.mure.cli.progress.WaitReason;
import java.io.PrintStream;
import java.util.List;

/** Shows the progress of {@code node update --wait}: redrawn on a terminal, and otherwise as the lines that are new. */
final class WaitProgress {
    private final PrintStream out;
    private final boolean quiet;
    private final boolean terminal;
    private final RedrawnLines screen;
    private List<String> shownLines = List.of();

    WaitProgress(Invocation invocation) {
        this.out = invocation.out();
        this.quiet = invocation.flags().isSet("--quiet");
        this.terminal = invocation.environment().screen().isTerminal();
        this.screen = new RedrawnLines(out, terminal ? invocation.environment().screen().columns() : 0);
    }

    void show(List<String> lines) {
        if (quiet) {
            return;
        }
        if (terminal) {
            screen.show(lines);
            return;
        }
        for (String line : lines) {
            if (!WaitReason.isAmong(line, shownLines)) {
                out.append(line).append('\n');
            }
        }
        out.flush();
        shownLines = lines;
    }
}
