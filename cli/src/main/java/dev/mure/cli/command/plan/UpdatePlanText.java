package dev.mure.cli.command.plan;

import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.docker.DockerText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ReleaseText;
import dev.mure.spec.SlotsText;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedSlot;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Map;

/** Formats the plan of a service update as human-readable text. */
public final class UpdatePlanText {
    private UpdatePlanText() {}

    /**
     * Formats the whole plan.
     *
     * @param service the service name, used in slot names
     */
    public static String print(String service, PlanUpdateResponse plan) {
        return switch (plan.getEffect()) {
            case NEW_REVISION -> replacesNothing(plan)
                    ? "The service would get a new revision; no task would be replaced for it.\n"
                    : "A new revision would be rolled out.\n";
            case SPEC_CHANGED -> plan.getWavesCount() == 0
                    ? "The service would change; no task would be replaced for it.\n"
                    : "The service would change, and its rollout would continue.\n";
            case RESUMED -> "Nothing would change; the paused rollout would be resumed.\n";
            case UNCHANGED -> "Nothing would change.\n";
            case UNRECOGNIZED -> "";
        } + details(service, plan);
    }

    private static boolean replacesNothing(PlanUpdateResponse plan) {
        return plan.getWavesCount() == 0 && plan.getSlotsLeftOut() == 0
                && !plan.hasRerunSlots() && plan.getBlockersCount() == 0;
    }

    /** Formats the plan for a job that has a schedule. Such a job has no rollouts. */
    public static String printForScheduledJob(String service, PlanUpdateResponse plan, boolean startsRun) {
        if (plan.getEffect() == UpdateServiceResponse.Effect.UNCHANGED) {
            return print(service, plan);
        }
        return (startsRun ? "The job would run now.\n" : "The job would change; no run would start for it.\n")
                + details(service, plan);
    }

    /** Formats the plan without its first line. */
    static String details(String service, PlanUpdateResponse plan) {
        StringBuilder text = new StringBuilder();
        appendLines(text, "Release:", ReleaseText.format(plan.getRelease()).stream().toList());
        appendLines(text, "Differences:", plan.getDifferencesList());
        if (plan.hasRemovedSlots()) {
            text.append("\nRemoves: ").append(SlotsText.format(plan.getRemovedSlots())).append('\n');
        }
        if (plan.hasRerunSlots()) {
            text.append("\nRuns again: ").append(SlotsText.format(plan.getRerunSlots())).append('\n');
        }
        Map<String, String> mounts = MountClassText.describe(plan.getExclusiveMountsList(), plan.getMountClassesList());
        if (!mounts.isEmpty()) {
            text.append('\n');
            mounts.forEach((name, targets) -> text.append(name).append(": ").append(targets).append('\n'));
        }
        if (plan.getWavesCount() > 0) {
            text.append("\nWaves:\n").append(waveTable(service, plan.getWavesList()).print());
            if (plan.getSlotsLeftOut() > 0) {
                text.append("and ").append(Integer.toUnsignedString(plan.getSlotsLeftOut())).append(" more slots\n");
            }
            if (plan.getSlotsStaying() > 0) {
                text.append(plan.getSlotsStaying()).append(" more would wait for the next step\n");
            }
            text.append("\nExtra tasks at the peak: ").append(plan.getPeakExtraTasks()).append('\n');
            if (plan.hasEstimate()) {
                text.append("Estimated time: ").append(HumanDuration.about(ProtoTime.toDuration(plan.getEstimate())))
                        .append('\n');
            }
        }
        if (plan.hasShutdownDelay()) {
            text.append(plan.getWavesCount() > 0 ? "" : "\n").append("Shutdown delay: old tasks keep serving for ")
                    .append(GoDuration.format(ProtoTime.toDuration(plan.getShutdownDelay())))
                    .append(" before their stop signal\n");
        }
        appendLines(text, "Stack " + plan.getStackRollback().getStack() + " would be rolled back too, to:",
                StackChangeText.ofSteps(plan.getStackRollback().getStepsList()));
        appendLines(text, "Stack " + plan.getStackContinuation().getStack() + " would then continue with:",
                StackChangeText.ofSteps(plan.getStackContinuation().getStepsList()));
        appendLines(text, "Blockers:", plan.getBlockersList());
        return text.toString();
    }

    private static Table waveTable(String service, List<PlannedWave> waves) {
        Table table = new Table().row("WAVE", "SLOT", "FROM", "TO", "ORDER");
        for (int i = 0; i < waves.size(); i++) {
            String number = Integer.toString(i + 1);
            for (PlannedSlot slot : waves.get(i).getSlotsList()) {
                table.row(number, service + "." + slot.getSlot() + (slot.getPrimary() ? " (primary)" : ""),
                        orNone(slot.getFromNodeName()),
                        orNone(slot.getToNodeName()), DockerText.of(slot.getOrder()));
            }
            if (!waves.get(i).getPause().isEmpty()) {
                table.row(number, "pause (" + waves.get(i).getPause() + ")");
            }
        }
        return table;
    }

    private static String orNone(String node) {
        return node.isEmpty() ? "-" : node;
    }

    private static void appendLines(StringBuilder text, String heading, List<String> lines) {
        if (lines.isEmpty()) {
            return;
        }
        text.append('\n').append(heading).append('\n');
        for (String line : lines) {
            text.append("  ").append(line.replace('\n', ' ')).append('\n');
        }
    }
}
