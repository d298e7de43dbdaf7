package dev.mure.cli.progress;

import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** Displays progress on a terminal by redrawing the same lines in place. */
public final class TerminalDisplay implements ProgressDisplay {
    private static final int STATE_WIDTH = 9;
    private static final int MAX_BAR_WIDTH = 50;
    private static final int MIN_BAR_WIDTH = 10;
    /** Waits are wrapped only while a terminal of 24 rows has room, because lines that scroll off cannot be redrawn. */
    private static final int MAX_ROWS = 23;

    private final RedrawnLines screen;
    private final int columns;

    /**
     * @param columns the terminal width; lines are truncated to it, because a wrapped line cannot be redrawn
     */
    public TerminalDisplay(PrintStream out, int columns) {
        this.screen = new RedrawnLines(out, columns);
        this.columns = columns;
    }

    @Override
    public void show(ProgressSnapshot snapshot) {
        screen.show(lines(snapshot));
    }

    private List<String> lines(ProgressSnapshot snapshot) {
        List<String> lines = new ArrayList<>();
        if (!snapshot.rollbackReason().isEmpty()) {
            lines.addAll(screen.wrap("rollback: " + snapshot.rollbackReason()));
        }
        lines.add(snapshot.overall());
        int idWidth = 0;
        for (SlotLine slot : snapshot.slots()) {
            idWidth = Math.max(idWidth, slot.id().length());
        }
        for (SlotLine slot : snapshot.slots()) {
            lines.add(slot.id() + ": " + formatSlot(slot, idWidth));
        }
        lines.addAll(snapshot.crashOutput());
        int spareRows = MAX_ROWS - lines.size() - snapshot.waitingFor().size();
        for (Wait wait : snapshot.waitingFor()) {
            List<String> rows = screen.wrap("waiting: " + wait.line());
            spareRows -= rows.size() - 1;
            lines.addAll(spareRows >= 0 ? rows : List.of("waiting: " + wait.line()));
        }
        snapshot.remaining().ifPresent(remaining -> lines.add("estimate: " + ProgressSnapshot.format(remaining)));
        String verify = ProgressSnapshot.format(snapshot.verification());
        if (!verify.isEmpty()) {
            lines.add("verify: " + verify);
        }
        String note = ProgressSnapshot.note(snapshot.verification());
        if (!note.isEmpty()) {
            lines.addAll(screen.wrap(note));
        }
        return lines;
    }

    private String formatSlot(SlotLine slot, int idWidth) {
        if (!slot.error().isEmpty()) {
            return slot.error();
        }
        if (slot.state().isEmpty()) {
            return "";
        }
        String state = slot.state() + " ".repeat(Math.max(0, STATE_WIDTH - slot.state().length()));
        int availableWidth = columns - 1 - idWidth - ": ".length() - STATE_WIDTH - " [>]".length();
        if (availableWidth < MIN_BAR_WIDTH) {
            return state;
        }
        int length = Math.min(MAX_BAR_WIDTH, availableWidth);
        int filled = length * slot.position() / SlotLine.END;
        return state + " [" + "=".repeat(filled) + ">" + " ".repeat(length - filled) + "]";
    }
}
