package dev.mure.cli.command.completion;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates the zsh completion script, with one function per command. The script can be sourced, or installed in a
 * directory of {@code $fpath}.
 */
final class ZshScript {

    private final StringBuilder script = new StringBuilder();

    private ZshScript() {}

    static String of(String program, CommandLine root) {
        ZshScript all = new ZshScript();
        String function = "_" + program;
        all.script.append("#compdef ").append(program).append('\n');
        all.add(function, root);
        // When autoloaded from $fpath, the whole file is called as the completion function and must complete
        // immediately.
        all.script.append("""
                if [[ $funcstack[1] == %1$s ]]; then
                  %1$s "$@"
                else
                  (( $+functions[compdef] )) || { autoload -U compinit && compinit }
                  compdef %1$s %2$s
                fi
                """.formatted(function, program));
        return all.script.toString();
    }

    private void add(String function, CommandLine command) {
        Map<CommandLine, String> names = new LinkedHashMap<>();
        command.getSubcommands().forEach((name, child) -> names.merge(child, name, (one, other) -> one + "|" + other));
        script.append(function).append("() {\n");
        if (names.isEmpty()) {
            String synopsis = String.join(" ", command.getCommandSpec().usageMessage().customSynopsis());
            arguments(command.getCommandSpec(), synopsis.contains("FILE") ? List.of("'*:FILE:_files'") : List.of());
        } else {
            script.append("  local curcontext=$curcontext ret=1\n  local -a state line commands\n");
            arguments(command.getCommandSpec(), List.of("'(-)1: :->command'", "'(-)*:: :->rest' && ret=0"));
            script.append("  case $state in\n    command)\n      commands=(\n");
            names.forEach((child, name) -> script.append("        ")
                    .append(quoted(name.replaceFirst("\\|.*", "") + ":" + description(child))).append('\n'));
            script.append(
                    "      )\n      _describe command commands && ret=0 ;;\n    rest)\n      case $words[1] in\n");
            names.forEach((child, name) -> script.append("        ").append(name).append(") ")
                    .append(function(function, name)).append(" && ret=0 ;;\n"));
            script.append("      esac ;;\n  esac\n  return ret\n");
        }
        script.append("}\n");
        names.forEach((child, name) -> add(function(function, name), child));
    }

    private static String function(String parent, String name) {
        return parent + "_" + name.replaceFirst("\\|.*", "");
    }

    private static String description(CommandLine command) {
        return command.getCommandSpec().usageMessage().description()[0];
    }

    private void arguments(CommandSpec command, List<String> words) {
        List<String> lines = new ArrayList<>();
        // In some commands, everything after the first positional argument belongs to another program.
        lines.add("  _arguments -s -S" + (command.parser().stopAtPositional() ? " -A '-*'" : "")
                + (command.subcommands().isEmpty() ? "" : " -C"));
        for (OptionSpec option : command.options()) {
            if (!option.hidden()) {
                for (String name : option.names()) {
                    lines.add(option(option, name));
                }
            }
        }
        lines.addAll(words);
        script.append(String.join(" \\\n    ", lines)).append('\n');
    }

    private static String option(OptionSpec option, String name) {
        boolean repeated = List.class.isAssignableFrom(option.type());
        String before = repeated ? "*" : "(" + String.join(" ", option.names()) + ")";
        String explained = "[" + String.join(" ", option.description()).replace("\\", "\\\\").replace("[", "\\[")
                .replace("]", "\\]") + "]";
        if (option.type() == boolean.class) {
            return quoted(before + name + explained);
        }
        String label = option.paramLabel();
        return quoted(before + name + (name.startsWith("--") ? "=" : "+") + explained + ":" + colons(label) + ":"
                + (label.contains("FILE") ? "_files" : " "));
    }

    private static String colons(String text) {
        return text.replace("\\", "\\\\").replace(":", "\\:");
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
