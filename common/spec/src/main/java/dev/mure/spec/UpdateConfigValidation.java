package dev.mure.spec;

import com.google.protobuf.util.Durations;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Validates a rollout policy. The same rules apply to an update, to a rollback (which SwarmKit does not validate), and
 * to changes made while a rollout is in progress.
 *
 * @param flagPrefix the prefix of the flags that set these fields: {@code update-}, {@code rollback-}, or empty
 */
public record UpdateConfigValidation(String flagPrefix) {

    private static final int MAX_SHARE_PERCENT = 99;

    void check(UpdateConfig config, ProblemCollector problems) {
        if (config.hasParallelism()) {
            field("parallelism", problems).checkShare(config.getParallelism(), 0);
        }
        field("delay", problems).checkDuration(config.getDelay());
        field("monitor", problems).checkDuration(config.getMonitor());
        field("min_healthy", problems).checkDuration(config.getMinHealthy());
        field("start_deadline", problems).checkDuration(config.getStartDeadline());
        field("progress_deadline", problems).checkDuration(config.getProgressDeadline());
        field("failure_action", problems).require(config.getFailureAction() != UpdateConfig.FailureAction.UNRECOGNIZED,
                "not known to this manager: use PAUSE, CONTINUE or ROLLBACK");
        float ratio = config.getMaxFailureRatio();
        field("max_failure_ratio", problems).require(ratio >= 0 && ratio <= 1,
                ratio + " cannot be less than 0 or bigger than 1");
        field("order", problems).require(config.getOrder() != UpdateConfig.Order.UNRECOGNIZED,
                "not known to this manager: use STOP_FIRST, START_FIRST or AUTO");
        checkCanary(config, problems);
        checkStages(config.getPauseAfterList(), field("pause_after", problems));
        checkShares(config, field("shares", problems));
    }

    /**
     * Validates changes to the policy of a rollout in progress.
     *
     * @throws InvalidSpecException for the first error found
     */
    public void check(SetRollout changes) throws InvalidSpecException {
        if (changes.equals(SetRollout.getDefaultInstance())) {
            throw new InvalidSpecException("set: specify what to change, for example the parallelism");
        }
        UpdateConfig.Builder config = UpdateConfig.newBuilder()
                .setDelay(changes.getDelay())
                .setMonitor(changes.getMonitor())
                .setMaxFailureRatio(changes.getMaxFailureRatio())
                .setFailureActionValue(changes.getFailureActionValue())
                .setMinHealthy(changes.getMinHealthy())
                .setStartDeadline(changes.getStartDeadline())
                .setProgressDeadline(changes.getProgressDeadline());
        if (changes.hasParallelism()) {
            config.setParallelism(changes.getParallelism());
        }
        ProblemCollector.enforce(problems -> check(config.build(), problems));
    }

    private ProblemCollector field(String name, ProblemCollector config) {
        return config.field(name, flagPrefix + name.replace('_', '-'));
    }

    private void checkCanary(UpdateConfig config, ProblemCollector problems) {
        if (config.hasCanary()) {
            field("canary", problems).checkShare(config.getCanary(), 1);
        }
        ProblemCollector canaryWait = field("canary_wait", problems);
        if (canaryWait.checkDuration(config.getCanaryWait())) {
            canaryWait.require(config.hasCanary() || config.getSharesCount() > 0
                    || Durations.compare(config.getCanaryWait(), Durations.ZERO) == 0,
                    "there is no canary to wait for: give " + flagPrefix + "canary or " + flagPrefix
                            + "shares as well");
        }
    }

    private void checkShares(UpdateConfig config, ProblemCollector problems) {
        List<Share> shares = config.getSharesList();
        problems.require(shares.isEmpty() || (!config.hasCanary() && config.getPauseAfterCount() == 0),
                "stages go either by shares of requests or by tasks: remove the shares, or " + problems.spelling(
                        "give --" + flagPrefix + "canary 0 and --" + flagPrefix + "pause-after ''",
                        flagPrefix + "canary and " + flagPrefix + "pause-after"));
        for (Share share : shares) {
            if (share.getPercent() < 1 || share.getPercent() > MAX_SHARE_PERCENT) {
                problems.fail(format(share) + " is not a share of the requests: use 1% to " + MAX_SHARE_PERCENT + "%");
                return;
            }
        }
        checkStages(shares, problems);
    }

    /**
     * Requires the stages to be strictly increasing, because any other stage would never take effect. Counts and
     * percentages are compared separately, because their relative order depends on the size of the service.
     */
    private static void checkStages(List<Share> stages, ProblemCollector problems) {
        if (!problems.require(stages.size() <= SpecLimits.STAGES,
                stages.size() + " stages are too many: at most " + SpecLimits.STAGES)) {
            return;
        }
        Map<Share.KindCase, Share> latest = new EnumMap<>(Share.KindCase.class);
        for (Share stage : stages) {
            Share previous = problems.checkShare(stage, 1) ? latest.put(stage.getKindCase(), stage) : null;
            if (previous != null && size(stage) <= size(previous)) {
                problems.fail(format(stage) + " comes after " + format(previous)
                        + ": each stage must be greater than the one before");
            }
        }
    }

    private static int size(Share share) {
        return share.hasPercent() ? share.getPercent() : share.getCount();
    }

    private static String format(Share share) {
        return size(share) + (share.hasPercent() ? "%" : "");
    }
}
