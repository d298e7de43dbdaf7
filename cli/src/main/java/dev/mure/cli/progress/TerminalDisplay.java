package dev.mure.cli.progress;

import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** Displays progress on a terminal by redrawing the same lines in place. */
public final class TerminalDisplay implements ProgressDisplay {
    private static final int STATE_WIDTH = 9;
    private static final int LONGEST_BAR = 50;
    private static final int SHORTEST_BAR = 10;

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
    public void show(ProgressSnapshot picture) {
        screen.show(lines(picture));
    }

    private List<String> lines(ProgressSnapshot picture) {
        List<String> lines = new ArrayList<>();
        if (!picture.rollback().isEmpty()) {
            lines.add("rollback: " + picture.rollback());
        }
        lines.add(picture.overall());
        int idWidth = 0;
        for (SlotLine slot : picture.slots()) {
            idWidth = Math.max(idWidth, slot.id().length());
        }
        for (SlotLine slot : picture.slots()) {
            lines.add(slot.id() + ": " + words(slot, idWidth));
        }
        for (String reason : picture.waitingFor()) {
            lines.add("waiting: " + reason);
        }
        picture.left().ifPresent(left -> lines.add("estimate: " + ProgressSnapshot.words(left)));
        String verify = ProgressSnapshot.words(picture.verification());
        if (!verify.isEmpty()) {
            lines.add("verify: " + verify);
        }
        String end = ProgressSnapshot.end(picture.verification());
        if (!end.isEmpty()) {
            lines.add(end);
        }
        return lines;
    }

    private String words(SlotLine slot, int idWidth) {
        if (!slot.error().isEmpty()) {
            return slot.error();
        }
        if (slot.state().isEmpty()) {
            return "";
        }
        String state = slot.state() + " ".repeat(Math.max(0, STATE_WIDTH - slot.state().length()));
        int room = columns - 1 - idWidth - ": ".length() - STATE_WIDTH - " [>]".length();
        if (room < SHORTEST_BAR) {
            return state;
        }
        int length = Math.min(LONGEST_BAR, room);
        int done = length * slot.position() / SlotLine.END;
        return state + " [" + "=".repeat(done) + ">" + " ".repeat(length - done) + "]";
    }
}
