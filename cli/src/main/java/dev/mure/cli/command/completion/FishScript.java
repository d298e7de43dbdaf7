package dev.mure.cli.command.completion;

import dev.mure.cli.command.FlagSpecs;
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
        FishScript generator = new FishScript(program);
        generator.script.append("complete -c ").append(program).append(" -f\n");
        generator.add(root, List.of());
        return generator.script.toString();
    }

    /**
     * @param path the command names that lead to this command
     */
    private void add(CommandLine command, List<String> path) {
        List<String> subcommands = List.copyOf(command.getSubcommands().keySet());
        String guard = condition(path, subcommands);
        command.getSubcommands().forEach((name, child) -> appendLine(guard, "-a " + name,
                child.getCommandSpec().usageMessage().description()[0]));
        if (NameCompletion.takesNames(command.getCommandSpec())) {
            appendLine(guard, "-a '(" + program + " completion " + NameCompletion.ARGUMENT
                    + " -- (commandline -opc)[2..-1] 2>/dev/null)'", "");
        }
        for (OptionSpec option : command.getCommandSpec().options()) {
            if (!option.hidden()) {
                appendLine(guard,
                        names(option) + (FlagSpecs.needsValue(option) ? " -r" : ""),
                        String.join(" ", option.description()));
            }
        }
        command.getSubcommands().forEach((name, child) -> {
            List<String> childPath = new ArrayList<>(path);
            childPath.add(name);
            add(child, childPath);
        });
    }

    private static String condition(List<String> path, List<String> subcommands) {
        List<String> parts = new ArrayList<>();
        path.forEach(name -> parts.add("__fish_seen_subcommand_from " + name));
        if (!subcommands.isEmpty()) {
            parts.add("not __fish_seen_subcommand_from " + String.join(" ", subcommands));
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

    private void appendLine(String condition, String completion, String description) {
        script.append("complete -c ").append(program);
        if (!condition.isEmpty()) {
            script.append(" -n '").append(condition).append('\'');
        }
        script.append(' ').append(completion);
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
