package dev.mure.cli.command.policy;

import dev.mure.docker.DockerText;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.UpdateConfig;
import java.time.Duration;

/** Formats a rollout policy as human-readable text. */
public final class PolicyText {
    /** The schema's defaults; values equal to them are not printed. */
    private static final Duration DEFAULT_START_DEADLINE = Duration.ofMinutes(5);
    private static final Duration DEFAULT_PROGRESS_DEADLINE = Duration.ofMinutes(10);

    private PolicyText() {}

    /**
     * Returns Docker's {@code inspect --pretty} lines, each preceded by a newline, followed by the Mure-specific
     * settings that differ from their defaults.
     *
     * @param heading {@code UpdateConfig} or {@code RollbackConfig}
     * @param orderPrefix {@code Update} or {@code Rollback}, the start of the line for the order
     */
    public static String lines(String heading, String orderPrefix, UpdateConfig policy) {
        StringBuilder text = new StringBuilder();
        text.append('\n').append(heading).append(':');
        text.append("\n Parallelism:\t")
                .append(policy.hasParallelism() ? ShareText.format(policy.getParallelism()) : "1");
        if (!ProtoTime.toDuration(policy.getDelay()).isZero()) {
            text.append("\n Delay:\t\t").append(GoDuration.format(ProtoTime.toDuration(policy.getDelay())));
        }
        text.append("\n On failure:\t").append(DockerText.of(policy.getFailureAction()));
        text.append("\n Monitoring Period: ").append(GoDuration.format(ProtoTime.toDuration(policy.getMonitor())));
        text.append("\n Max failure ratio: ").append(DockerText.decimal(policy.getMaxFailureRatio()).toPlainString());
        text.append("\n ").append(pad(orderPrefix + " order:")).append(DockerText.of(policy.getOrder()));
        appendUnlessDefault(text, "Min healthy:", ProtoTime.toDuration(policy.getMinHealthy()), Duration.ZERO);
        appendUnlessDefault(text, "Start deadline:", ProtoTime.toDuration(policy.getStartDeadline()),
                DEFAULT_START_DEADLINE);
        appendUnlessDefault(text, "Progress deadline:", ProtoTime.toDuration(policy.getProgressDeadline()),
                DEFAULT_PROGRESS_DEADLINE);
        if (policy.hasCanary()) {
            text.append("\n ").append(pad("Canary:")).append(ShareText.format(policy.getCanary()));
        }
        if (policy.getSharesCount() > 0) {
            text.append("\n ").append(pad("Shares:")).append(ShareText.format(policy.getSharesList()));
        }
        appendUnlessDefault(text, "Canary wait:", ProtoTime.toDuration(policy.getCanaryWait()), Duration.ZERO);
        if (policy.getPauseAfterCount() > 0) {
            text.append("\n ").append(pad("Pause after:")).append(ShareText.format(policy.getPauseAfterList()));
        }
        if (policy.getNoJudge()) {
            text.append("\n ").append(pad("Judging:")).append("off");
        }
        return text.toString();
    }

    /** Formats the policy as one line: {@code parallelism 2, delay 10s, monitor 5s, on failure rollback, …}. */
    public static String oneLine(UpdateConfig policy) {
        StringBuilder text = new StringBuilder();
        boolean unlimited = policy.hasParallelism() && ShareText.isZero(policy.getParallelism());
        text.append("parallelism ")
                .append(unlimited ? "all" : policy.hasParallelism() ? ShareText.format(policy.getParallelism()) : "1");
        appendUnlessZero(text, "delay", policy.getDelay());
        appendUnlessZero(text, "monitor", policy.getMonitor());
        text.append(", on failure ").append(DockerText.of(policy.getFailureAction()));
        text.append(", max failure ratio ").append(DockerText.decimal(policy.getMaxFailureRatio()).toPlainString());
        text.append(", ").append(DockerText.of(policy.getOrder()));
        appendUnlessZero(text, "min healthy", policy.getMinHealthy());
        appendUnlessZero(text, "start deadline", policy.getStartDeadline());
        appendUnlessZero(text, "progress deadline", policy.getProgressDeadline());
        return text.toString();
    }

    private static void appendUnlessDefault(StringBuilder text, String name, Duration value, Duration defaultValue) {
        if (!value.isZero() && !value.equals(defaultValue)) {
            text.append("\n ").append(pad(name)).append(GoDuration.format(value));
        }
    }

    private static void appendUnlessZero(StringBuilder text, String name, com.google.protobuf.Duration duration) {
        Duration value = ProtoTime.toDuration(duration);
        if (!value.isZero()) {
            text.append(", ").append(name).append(' ').append(GoDuration.format(value));
        }
    }

    /** Pads a name to the column at which Docker's values start. */
    private static String pad(String name) {
        return name + " ".repeat(Math.max(1, 19 - name.length()));
    }
}
