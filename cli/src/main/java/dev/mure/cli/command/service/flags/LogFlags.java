package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.LabelEdits;
import dev.mure.v1.LogDriver;
import dev.mure.v1.TaskSpec;
import java.util.List;

/** The flags for the log driver of tasks. Options are specific to a driver, so a new driver starts with none. */
final class LogFlags {
    private static final String DRIVER = "--log-driver";
    private static final String OPTION = "--log-opt";

    private LogFlags() {}

    static void declare(FlagSpecs specs) {
        specs.value(DRIVER, "DRIVER",
                "Logging driver, for example journald. Default: the node's driver.")
                .list(OPTION, "KEY=VALUE", "Logging driver option, for example max-size=10m. May be repeated.");
    }

    static void apply(Flags flags, TaskSpec.Builder task) {
        if (!flags.has(DRIVER) && !flags.has(OPTION)) {
            return;
        }
        LogDriver.Builder driver = LogDriver.newBuilder()
                .setName(flags.has(DRIVER) ? String.valueOf(flags.value(DRIVER)) : task.getLogDriver().getName())
                .addAllOptions(LabelEdits.change(List.of(), List.of(), flags.values(OPTION), OPTION));
        if (driver.build().equals(LogDriver.getDefaultInstance())) {
            task.clearLogDriver();
        } else {
            task.setLogDriver(driver);
        }
    }
}
