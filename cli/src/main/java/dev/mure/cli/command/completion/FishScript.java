package dev.mure.cli.command.completion;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates the fish completion script, which has one line per possible next token. Picocli has no generator for fish.
 */
final class FishScript {

    private final String program;
    private final StringBuilder script = new StringBuilder();

    private FishScript(String program) {
        this.program = program;
    }

    static String of(String program, CommandLine root) {
        FishScript all = new FishScript(program);
        all.script.append("complete -c ").append(program).append(" -f\n");
        all.add(root, List.of());
        return all.script.toString();
    }

    /**
     * @param path the command names that lead to this command
     */
    private void add(CommandLine command, List<String> path) {
        List<String> next = List.copyOf(command.getSubcommands().keySet());
        String here = condition(path, next);
        command.getSubcommands().forEach((name, child) -> line(here, "-a " + name,
                child.getCommandSpec().usageMessage().description()[0]));
        for (OptionSpec option : command.getCommandSpec().options()) {
            if (!option.hidden()) {
                line(here, names(option) + (option.arity().max() > 0 && option.type() != boolean.class ? " -r" : ""),
                        String.join(" ", option.description()));
            }
        }
        command.getSubcommands().forEach((name, child) -> {
            List<String> longer = new ArrayList<>(path);
            longer.add(name);
            add(child, longer);
        });
    }

    private static String condition(List<String> path, List<String> next) {
        List<String> parts = new ArrayList<>();
        path.forEach(word -> parts.add("__fish_seen_subcommand_from " + word));
        if (!next.isEmpty()) {
            parts.add("not __fish_seen_subcommand_from " + String.join(" ", next));
        }
        return String.join("; and ", parts);
    }

    private static String names(OptionSpec option) {
        List<String> flags = new ArrayList<>();
        for (String name : option.names()) {
            flags.add(name.startsWith("--") ? "-l " + name.substring(2) : "-s " + name.substring(1));
        }
        return String.join(" ", flags);
    }

    private void line(String condition, String what, String description) {
        script.append("complete -c ").append(program);
        if (!condition.isEmpty()) {
            script.append(" -n '").append(condition).append('\'');
        }
        script.append(' ').append(what);
        if (!description.isEmpty()) {
            script.append(" -d '").append(firstSentence(description).replace("\\", "\\\\").replace("'", "\\'"))
                    .append('\'');
        }
        script.append('\n');
    }

    private static String firstSentence(String description) {
        int end = description.indexOf(". ");
        return end < 0 ? description : description.substring(0, end + 1);
    }
}
