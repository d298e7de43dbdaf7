package dev.mure.cli.progress;

import dev.mure.cli.progress.ProgressSnapshot.SlotLine;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints one line per relevant change, for files and pipes. Like Docker, omits the task states before RUNNING. */
public final class LineDisplay implements ProgressDisplay {
    /** An estimate that grew by less than this is not printed again. */
    private static final Duration SLACK = Duration.ofSeconds(5);

    private final PrintStream out;
    /** The last error or final state of each slot, so that a persistent error is printed only once. */
    private final Map<String, SlotLine> lastWords = new HashMap<>();
    private @Nullable ProgressSnapshot last;

    public LineDisplay(PrintStream out) {
        this.out = out;
    }

    @Override
    public void show(ProgressSnapshot picture) {
        List<String> lines = new ArrayList<>();
        ProgressSnapshot before = last;
        if (!picture.rollback().isEmpty() && (before == null || !before.rollback().equals(picture.rollback()))) {
            lines.add("rollback: " + picture.rollback());
        }
        if (before == null || !before.overall().equals(picture.overall())) {
            lines.add(picture.overall());
        }
        addSlots(picture, before, lines);
        for (String reason : picture.waitingFor()) {
            if (before == null || !isAmong(reason, before.waitingFor())) {
                lines.add("waiting: " + reason);
            }
        }
        if (isNews(picture.left(), before == null ? Optional.empty() : before.left())) {
            lines.add("estimate: " + ProgressSnapshot.words(picture.left().orElse(Duration.ZERO)));
        }
        if (begins(before, picture)) {
            lines.add("verify: " + ProgressSnapshot.words(picture.verification()));
            if (!ProgressSnapshot.end(picture.verification()).isEmpty()) {
                lines.add(ProgressSnapshot.end(picture.verification()));
            }
        }
        last = picture;
        if (!lines.isEmpty()) {
            out.append(String.join("\n", lines)).append('\n');
            out.flush();
        }
    }

    private void addSlots(ProgressSnapshot picture, @Nullable ProgressSnapshot before, List<String> lines) {
        for (int i = 0; i < picture.slots().size(); i++) {
            SlotLine slot = picture.slots().get(i);
            SlotLine spoken = lastWords.get(slot.id());
            boolean isNew = before == null || i >= before.slots().size();
            if (isNew || (!slot.error().isEmpty() && (spoken == null || !spoken.error().equals(slot.error())))) {
                // Two spaces, as in Docker's output.
                lines.add(slot.id() + ": " + (slot.error().isEmpty() ? " " : slot.error()));
            }
            if (!slot.error().isEmpty() || slot.position() == SlotLine.END) {
                lastWords.put(slot.id(), slot);
            }
        }
    }

    /** True if the list contains the reason, ignoring countdowns. */
    private static boolean isAmong(String reason, List<String> reasons) {
        for (String other : reasons) {
            if (WaitReason.of(other).subject().equals(WaitReason.of(reason).subject())) {
                return true;
            }
        }
        return false;
    }

    /** True if the estimate is the first one, or much longer than the previous one. */
    private static boolean isNews(Optional<Duration> left, Optional<Duration> before) {
        if (left.isEmpty() || before.isEmpty()) {
            return left.isPresent();
        }
        Duration grown = left.get().minus(before.get());
        return grown.compareTo(SLACK) > 0 && grown.compareTo(before.get().dividedBy(4)) > 0;
    }

    /** True if verification has entered a new phase that has a message. A changed countdown does not count. */
    private static boolean begins(@Nullable ProgressSnapshot before, ProgressSnapshot now) {
        return !ProgressSnapshot.words(now.verification()).isEmpty()
                && (before == null || before.verification().getClass() != now.verification().getClass());
    }
}
