package dev.mure.cli.command.volume;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.BackupSetting;
import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.Schedule;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The flags for a volume's backup policy, which are also the keys of its {@code x-mure} in a compose file. */
public final class BackupFlags {

    private BackupFlags() {}

    public static FlagSpecs declare(FlagSpecs specs) {
        for (BackupSetting setting : BackupSetting.values()) {
            if (setting.isRepeatable()) {
                specs.list(flag(setting), setting.label(), setting.description() + " " + FlagSpecs.REPEATABLE);
            } else {
                specs.value(flag(setting), setting.label(), setting.description());
            }
        }
        return specs;
    }

    /** Returns the path of the field that each flag sets. */
    public static Map<String, String> fields() {
        Map<String, String> fields = new LinkedHashMap<>();
        for (BackupSetting setting : BackupSetting.values()) {
            fields.put(flag(setting), setting.field());
        }
        return fields;
    }

    /** Validates the flags that are present, as far as that does not depend on the current policy. */
    static void check(Flags flags) {
        // A time zone is valid only with a schedule, which the current policy may have.
        apply(flags, BackupPolicy.newBuilder().setSchedule(Schedule.newBuilder().setCron("@daily")));
    }

    /** Like {@link #set}, but reports an invalid value as a usage error. */
    static void apply(Flags flags, BackupPolicy.Builder policy) {
        try {
            set(flags, policy);
        } catch (InvalidSpecException e) {
            throw new CliUsageException(String.valueOf(e.getMessage()));
        }
    }

    /** Applies the flags that are present, and validates the result. */
    public static void set(Flags flags, BackupPolicy.Builder policy) throws InvalidSpecException {
        for (BackupSetting setting : BackupSetting.values()) {
            String flag = flag(setting);
            if (flags.has(flag)) {
                setting.set(policy,
                        setting.isRepeatable() ? flags.values(flag) : List.of(String.valueOf(flags.value(flag))));
            }
        }
        BackupPolicies.check(policy.build());
    }

    private static String flag(BackupSetting setting) {
        return "--" + setting.key();
    }
}
