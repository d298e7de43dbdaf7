package dev.mure.cli.progress;

import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;

/** Formats the last output of a task that has crashed. */
public final class CrashReport {

    private CrashReport() {}

    /** Returns a heading and the lines of the output. */
    public static List<String> of(TaskView crashed) {
        List<String> lines = new ArrayList<>();
        lines.add("last output of " + SlotPhases.name(crashed) + " on " + crashed.getNodeName() + ":");
        crashed.getTask().getStatus().getLastOutputList().forEach(line -> lines.add("  | " + line));
        return lines;
    }

    /** Returns the line that follows an output, which may be only the end of a stack trace. */
    public static String logHint(String service) {
        return "the whole log: mure service logs " + service;
    }

    /** Like {@link #logHint}, but also works once a deployment's rollback has removed the service. */
    public static String logHintInStack(String service) {
        return logHint("--since 1h " + service);
    }
}
