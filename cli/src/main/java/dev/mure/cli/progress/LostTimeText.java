package dev.mure.cli.progress;

import dev.mure.node.template.GoDuration;
import dev.mure.spec.LifecycleHooks;
import dev.mure.v1.LostTime;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes in one line where an update killed tasks, had hooks fail or lost time, and what the user can change. */
public final class LostTimeText {

    private final List<String> failedHooks = new ArrayList<>();
    private final List<String> killed = new ArrayList<>();
    private final List<String> unchecked = new ArrayList<>();
    private boolean longStartInterval;

    private LostTimeText() {}

    /** Returns the line for a service, which names flags; empty if there is no advice. */
    static Optional<String> of(String service, LostTime lost) {
        LostTimeText text = new LostTimeText();
        text.add(service, lost);
        return text.line("--stop-grace-period", "--init or --stop-signal", "--health-interval",
                "--health-start-interval");
    }

    /** Returns the line for all services of a stack, which names compose keys; empty if there is no advice. */
    public static Optional<String> of(StackView stack) {
        LostTimeText text = new LostTimeText();
        for (StackServiceView service : stack.getServicesList()) {
            text.add(service.getName(), service.getLostTime());
        }
        return text.line("stop_grace_period", "init or stop_signal", "healthcheck.interval", "start_interval");
    }

    private void add(String service, LostTime lost) {
        if (lost.hasFailedHook()) {
            failedHooks.add("an old task of " + service + " was stopped after "
                    + LifecycleHooks.describe(lost.getFailedHook()));
        }
        if (lost.getStopGraceMillis() > 0) {
            killed.add(withTime(service, lost.getStopGraceMillis()));
        }
        if (lost.getHealthCheckWaitMillis() > 0) {
            unchecked.add(withTime(service, lost.getHealthCheckWaitMillis()));
            longStartInterval |= lost.getLongStartInterval();
        }
    }

    private static String withTime(String service, long millis) {
        return service + " (" + GoDuration.format(Duration.ofMillis(millis)) + " each)";
    }

    private Optional<String> line(String graceSetting, String stopSettings, String intervalSetting,
            String startIntervalSetting) {
        List<String> causes = new ArrayList<>(failedHooks);
        if (!killed.isEmpty()) {
            causes.add("old tasks of " + String.join(", ", killed) + " were killed after their grace period: raise "
                    + graceSetting + " if they need longer; if they ignore their stop signal, set " + stopSettings);
        }
        if (!unchecked.isEmpty()) {
            causes.add("time was lost because new tasks of " + String.join(", ", unchecked)
                    + " waited for their health check's interval:"
                    + " shorten " + intervalSetting + (longStartInterval ? " and " + startIntervalSetting : ""));
        }
        return causes.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", causes));
    }
}
