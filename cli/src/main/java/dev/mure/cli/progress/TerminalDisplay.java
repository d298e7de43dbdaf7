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
            lines.add("rollback: " + snapshot.rollbackReason());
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
        for (String reason : snapshot.waitingFor()) {
            lines.add("waiting: " + reason);
        }
        snapshot.remaining().ifPresent(remaining -> lines.add("estimate: " + ProgressSnapshot.format(remaining)));
        String verify = ProgressSnapshot.format(snapshot.verification());
        if (!verify.isEmpty()) {
            lines.add("verify: " + verify);
        }
        String note = ProgressSnapshot.note(snapshot.verification());
        if (!note.isEmpty()) {
            lines.add(note);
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
