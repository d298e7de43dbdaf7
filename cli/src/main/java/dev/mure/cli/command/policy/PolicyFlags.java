package dev.mure.cli.command.policy;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.docker.text.ShareText;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.RequestShareText;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * The flags of a rollout policy. Updates, rollbacks and the rollout in progress have the same flags, with different
 * prefixes. Fields whose flags are not given stay unchanged.
 */
public enum PolicyFlags {
    /** {@code --update-…}: the policy for updates. */
    UPDATE("--update-", "an update", "update."),
    /** {@code --rollback-…}: the policy for rollbacks. */
    ROLLBACK("--rollback-", "a rollback", "rollback."),
    /** {@code --…}: the policy of the rollout in progress. */
    CURRENT("--", "the rollout", "");

    private final String prefix;
    private final String subject;
    /** Field path of the policy within the message that the flags change. */
    private final String path;

    PolicyFlags(String prefix, String subject, String path) {
        this.prefix = prefix;
        this.subject = subject;
        this.path = path;
    }

    /** Declares the flags that can also be changed during a rollout. */
    public FlagSpecs declareLimits(FlagSpecs specs) {
        limits().forEach(flag -> flag.declare(specs));
        return specs;
    }

    /** Declares all flags. */
    public FlagSpecs declare(FlagSpecs specs) {
        all().forEach(flag -> flag.declare(specs));
        return specs;
    }

    private List<FieldFlag> limits() {
        return List.of(
                new FieldFlag("", prefix + "parallelism", "N|P%",
                        "Tasks replaced simultaneously in " + subject + ", as a number or percentage; 0 = all."
                                + defaultNote("1"),
                        path + "parallelism", PolicyFlags::parseSlots),
                flag("delay", "DURATION",
                        "Delay after each task before the next is replaced: 10s, 1m30s." + defaultNote("0s")),
                flag("monitor", "DURATION",
                        "Time to monitor each new task for failure before " + subject + " may complete."
                                + defaultNote("5s, also for 0s")),
                new FieldFlag("", prefix + "failure-action", "ACTION",
                        "What to do when too many tasks fail in " + subject + ": "
                                + (this == ROLLBACK ? "pause or continue." : "pause, continue or rollback.")
                                + defaultNote("pause"),
                        path + "failure_action", this::parseFailureAction),
                flag("max-failure-ratio", "RATIO",
                        "Fraction of tasks, 0 to 1, that may fail in " + subject
                                + " before the failure action is taken."
                                + defaultNote("0")),
                flag("min-healthy", "DURATION",
                        "Time that a new task must stay healthy before its slot is done." + defaultNote("0s")),
                flag("start-deadline", "DURATION",
                        "Time for a new task to become healthy before it counts as failed. Min-healthy is added."
                                + defaultNote("5m, also for 0s")),
                flag("progress-deadline", "DURATION",
                        "If no slot becomes healthy within this time, " + subject
                                + " stops. Delays and waits for old tasks are not counted."
                                + defaultNote("10m, also for 0s")));
    }

    /** Returns the definitions of all flags. */
    public List<FieldFlag> all() {
        List<FieldFlag> flags = new ArrayList<>(limits());
        flags.add(flag("order", "ORDER",
                "stop-first (default), start-first, or auto: start-first where there is capacity for both tasks."));
        if (this == UPDATE) {
            flags.add(new FieldFlag("", prefix + "canary", "N|P%",
                    "Pause after the first N tasks or P percent until the rollout is promoted; 0 = no canary (default).",
                    path + "canary", PolicyFlags::parseSlots));
            flags.add(flag("canary-wait", "DURATION",
                    "Promote the canary, or each share, automatically once it has been healthy for this long;"
                            + " 0s = promote manually (default)."));
            flags.add(new FieldFlag("", prefix + "pause-after", "LIST",
                    "Pause each time this many tasks are updated, for example 1,25%; empty = never (default).",
                    path + "pause_after", PolicyFlags::parseStages));
            flags.add(new FieldFlag("", prefix + "shares", "LIST",
                    "Stages in which the new revision gets these shares of the requests to the service's domains,"
                            + " for example 10%,50%; empty = none (default).",
                    path + "shares", PolicyFlags::parseShares));
            flags.add(flag("no-judge", "",
                    "Do not judge the new revision by its responses to the requests to the service's domains."));
        }
        return flags;
    }

    /** Creates a flag for the field of the same name. */
    private FieldFlag flag(String name, String label, String description) {
        return FieldFlag.of(prefix + name, label, description, path + name.replace('-', '_'));
    }

    private String defaultNote(String value) {
        return this == CURRENT ? "" : " Default " + value + ".";
    }

    /** True if any of the flags was given. */
    public boolean anyGiven(Flags flags) {
        return all().stream().anyMatch(flag -> flags.has(flag.name()));
    }

    /** Applies the given flags to a service's policy. */
    public void apply(Flags flags, ServiceSpec.Builder spec) {
        all().forEach(flag -> flag.apply(flags, spec));
        if (flags.has(prefix + "canary") && ShareText.isZero(spec.getUpdate().getCanary())) {
            spec.getUpdateBuilder().clearCanary();
        }
        boolean stagesChanged = flags.has(prefix + "canary") || flags.has(prefix + "shares");
        if (stagesChanged && !spec.getUpdate().hasCanary() && spec.getUpdate().getSharesCount() == 0
                && DomainLabels.shares(spec).isEmpty()) {
            spec.getUpdateBuilder().clearCanaryWait();
        }
    }

    /** Applies the given flags to the changes for a rollout in progress. */
    public void apply(Flags flags, SetRollout.Builder changes) {
        limits().forEach(flag -> flag.apply(flags, changes));
    }

    private Object parseFailureAction(Flags flags, String name, FieldDescriptor field) {
        List<EnumValueDescriptor> actions = field.getEnumType().getValues();
        // A failed rollback cannot itself be rolled back.
        return FieldFlag.parseEnum(flags, name, this == ROLLBACK
                ? actions.subList(0, UpdateConfig.FailureAction.ROLLBACK_VALUE)
                : actions);
    }

    private static Object parseSlots(Flags flags, String name, FieldDescriptor field) {
        return requireAtLeastOne(name, flags.share(name), true);
    }

    private static Object parseStages(Flags flags, String name, FieldDescriptor field) {
        List<Share> stages = new ArrayList<>();
        String text = String.valueOf(flags.value(name));
        for (String stage : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            stages.add(requireAtLeastOne(name, Flags.share(name, stage.strip()), false));
        }
        return stages;
    }

    private static Object parseShares(Flags flags, String name, FieldDescriptor field) {
        String text = String.valueOf(flags.value(name));
        try {
            return text.isEmpty() ? List.of() : RequestShareText.parse(text);
        } catch (IllegalArgumentException e) {
            throw Flags.invalid(name, text, RequestShareText.EXPECTED);
        }
    }

    /**
     * Validates a share. Rejects 0%, because it looks like none but would be rounded up, and rejects 0 unless it has a
     * special meaning.
     */
    private static Share requireAtLeastOne(String flag, Share share, boolean allowZero) {
        if (ShareText.isZero(share) && (share.getKindCase() == Share.KindCase.PERCENT || !allowZero)) {
            throw Flags.invalid(flag, ShareText.format(share),
                    allowZero
                            ? ShareText.EXPECTED + ", from 1%"
                            : "whole numbers from 1 or percentages from 1%, separated by commas");
        }
        return share;
    }
}
