package dev.mure.cli.command.policy;

import dev.mure.docker.DockerText;
import dev.mure.docker.ShareText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.UpdateConfig;
import java.time.Duration;

/** Formats a rollout policy as human-readable text. */
public final class PolicyText {
    /** The schema's defaults; values equal to them are not printed. */
    private static final Duration START_DEADLINE = Duration.ofMinutes(5);
    private static final Duration PROGRESS_DEADLINE = Duration.ofMinutes(10);

    private PolicyText() {}

    /**
     * Returns Docker's {@code inspect --pretty} lines, each preceded by a newline, followed by the Mure-specific
     * settings that differ from their defaults.
     *
     * @param heading {@code UpdateConfig} or {@code RollbackConfig}
     * @param orderPrefix {@code Update} or {@code Rollback}, the start of the line for the order
     */
    public static String lines(String heading, String order, UpdateConfig policy) {
        StringBuilder text = new StringBuilder();
        text.append('\n').append(heading).append(':');
        text.append("\n Parallelism:\t")
                .append(policy.hasParallelism() ? ShareText.print(policy.getParallelism()) : "1");
        if (!DockerText.of(policy.getDelay()).isZero()) {
            text.append("\n Delay:\t\t").append(GoDuration.print(DockerText.of(policy.getDelay())));
        }
        text.append("\n On failure:\t").append(DockerText.of(policy.getFailureAction()));
        text.append("\n Monitoring Period: ").append(GoDuration.print(DockerText.of(policy.getMonitor())));
        text.append("\n Max failure ratio: ").append(DockerText.decimal(policy.getMaxFailureRatio()).toPlainString());
        text.append("\n ").append(pad(order + " order:")).append(DockerText.of(policy.getOrder()));
        append(text, "Min healthy:", DockerText.of(policy.getMinHealthy()), Duration.ZERO);
        append(text, "Start deadline:", DockerText.of(policy.getStartDeadline()), START_DEADLINE);
        append(text, "Progress deadline:", DockerText.of(policy.getProgressDeadline()), PROGRESS_DEADLINE);
        if (policy.hasCanary()) {
            text.append("\n ").append(pad("Canary:")).append(ShareText.print(policy.getCanary()));
        }
        append(text, "Canary wait:", DockerText.of(policy.getCanaryWait()), Duration.ZERO);
        if (policy.getPauseAfterCount() > 0) {
            text.append("\n ").append(pad("Pause after:")).append(ShareText.print(policy.getPauseAfterList()));
        }
        return text.toString();
    }

    /** Formats the policy as one line: {@code parallelism 2, delay 10s, monitor 5s, on failure rollback, …}. */
    public static String inOneLine(UpdateConfig policy) {
        StringBuilder text = new StringBuilder();
        boolean all = policy.hasParallelism() && ShareText.isZero(policy.getParallelism());
        text.append("parallelism ")
                .append(all ? "all" : policy.hasParallelism() ? ShareText.print(policy.getParallelism()) : "1");
        appendWords(text, "delay", policy.getDelay());
        appendWords(text, "monitor", policy.getMonitor());
        text.append(", on failure ").append(DockerText.of(policy.getFailureAction()));
        text.append(", max failure ratio ").append(DockerText.decimal(policy.getMaxFailureRatio()).toPlainString());
        text.append(", ").append(DockerText.of(policy.getOrder()));
        appendWords(text, "min healthy", policy.getMinHealthy());
        appendWords(text, "start deadline", policy.getStartDeadline());
        appendWords(text, "progress deadline", policy.getProgressDeadline());
        return text.toString();
    }

    private static void append(StringBuilder text, String name, Duration value, Duration usual) {
        if (!value.isZero() && !value.equals(usual)) {
            text.append("\n ").append(pad(name)).append(GoDuration.print(value));
        }
    }

    private static void appendWords(StringBuilder text, String name, com.google.protobuf.Duration duration) {
        Duration value = DockerText.of(duration);
        if (!value.isZero()) {
            text.append(", ").append(name).append(' ').append(GoDuration.print(value));
        }
    }

    /** Pads a name to the column at which Docker's values start. */
    private static String pad(String name) {
        return name + " ".repeat(Math.max(1, 19 - name.length()));
    }
}
