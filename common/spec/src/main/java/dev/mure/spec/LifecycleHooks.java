package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.ShellQuoting;
import dev.mure.v1.FailedHook;
import dev.mure.v1.LifecycleHook;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Validates and describes the {@code pre_stop} hooks of a task. */
public final class LifecycleHooks {

    private static final Set<String> SHELL_OPERATORS = Set.of("&&", "||", "|", ">", ">>");

    private LifecycleHooks() {}

    static void check(List<LifecycleHook> hooks, ProblemCollector problems) {
        for (int i = 0; i < hooks.size(); i++) {
            check(hooks.get(i), hooks.size() == 1 ? "" : "hook " + (i + 1) + ": ", problems);
        }
    }

    private static void check(LifecycleHook hook, String prefix, ProblemCollector problems) {
        problems.require(hook.getCommandCount() > 0 && !hook.getCommand(0).isEmpty(),
                prefix + "the command is missing: name a program and its arguments");
        hook.getCommandList().stream().filter(SHELL_OPERATORS::contains).findFirst()
                .ifPresent(operator -> problems.warnIf(true, prefix + quote(operator)
                        + " is only an argument, because no shell runs the command: write sh -c '…'"));
        problems.require(hook.getDir().isEmpty() || hook.getDir().startsWith("/"),
                prefix + "the working directory " + quote(hook.getDir()) + " must be an absolute path");
        Variables.check(hook.getEnvList(), prefix, problems);
        problems.checkNoNul(hook.getCommandList());
        problems.checkNoNul(List.of(hook.getUser(), hook.getDir()));
    }

    /** Returns, for example, {@code flush --all (user root, dir /data)}. */
    public static String format(LifecycleHook hook) {
        List<String> options = new ArrayList<>();
        if (!hook.getUser().isEmpty()) {
            options.add("user " + hook.getUser());
        }
        if (hook.getPrivileged()) {
            options.add("privileged");
        }
        if (!hook.getDir().isEmpty()) {
            options.add("dir " + hook.getDir());
        }
        hook.getEnvList().forEach(variable -> options.add("env " + variable));
        return hook.getCommandList().stream().map(ShellQuoting::quote).collect(Collectors.joining(" "))
                + (options.isEmpty() ? "" : " (" + String.join(", ", options) + ')');
    }

    /** Returns, for example, {@code pre_stop hook 1: exit code 2: no replica}. Has the output of the hook. */
    public static String describe(FailedHook failed) {
        return "pre_stop hook " + failed.getNumber() + ": " + failed.getOutcome()
                + (failed.getOutput().isEmpty() ? "" : ": " + failed.getOutput());
    }
}
