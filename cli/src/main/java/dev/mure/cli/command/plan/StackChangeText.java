package dev.mure.cli.command.plan;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ReleaseText;
import dev.mure.spec.SlotsText;
import dev.mure.v1.StackChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats what a deployment or a rollback does to the services of a stack. */
public final class StackChangeText {

    private StackChangeText() {}

    /** Returns a line for each part of the change. */
    public static List<String> details(StackChange change) {
        List<String> lines = new ArrayList<>();
        ReleaseText.format(change.getRelease()).ifPresent(release -> lines.add("release: " + release));
        if (!change.getImage().isEmpty()) {
            lines.add("image: " + change.getImage());
        }
        if (change.hasReplicas()) {
            lines.add("replicas: " + change.getReplicas());
        }
        lines.addAll(change.getDifferencesList());
        if (change.hasReplacedSlots()) {
            lines.add("replaces: " + SlotsText.format(change.getReplacedSlots()));
        }
        if (change.hasRemovedSlots()) {
            lines.add("removes: " + SlotsText.format(change.getRemovedSlots()));
        }
        MountClassText.describe(change.getExclusiveMountsList(), change.getMountClassesList())
                .forEach((name, mounts) -> lines.add(name.toLowerCase(Locale.ROOT) + ": " + mounts));
        change.getPrimarySlotsList().forEach(slot -> lines.add("primary: " + change.getName() + '.' + slot));
        if (change.hasShutdownDelay()) {
            lines.add("shutdown delay: old tasks keep serving for "
                    + GoDuration.format(ProtoTime.toDuration(change.getShutdownDelay())) + " while another is ready");
        }
        return lines;
    }

    /** Returns a line for each step, followed by its indented details. */
    public static List<String> ofSteps(List<StackChange> steps) {
        List<String> lines = new ArrayList<>();
        for (StackChange step : steps) {
            lines.add((step.getKind().equals("service") ? "" : "volume ") + step.getName() + ": " + summary(step));
            details(step).forEach(line -> lines.add("  " + line));
        }
        return lines;
    }

    private static String summary(StackChange step) {
        String reason = step.getReason();
        return switch (step.getEffect()) {
            case CREATED -> reason.isEmpty() ? "created" : reason;
            case CHANGED -> reason.isEmpty() ? "changed" : reason;
            case REMOVED -> reason.isEmpty() ? "removed" : reason;
            case UNCHANGED, LEFT, UNRECOGNIZED -> reason + " (no change)";
        };
    }
}
