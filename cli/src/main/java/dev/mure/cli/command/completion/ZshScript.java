package dev.mure.cli.command.completion;

import dev.mure.cli.command.FlagSpecs;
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

    private static final String NAMES_FUNCTION = "_mure_object_names";

    private final StringBuilder script = new StringBuilder();

    private ZshScript() {}

    static String of(String program, CommandLine root) {
        ZshScript generator = new ZshScript();
        String function = "_" + program;
        generator.script.append("#compdef ").append(program).append('\n');
        generator.script.append("""
                %s() {
                  compadd -- ${(f)"$(%s completion %s -- $typed_words 2>/dev/null)"}
                }
                """.formatted(NAMES_FUNCTION, program, NameCompletion.ARGUMENT));
        generator.add(function, root);
        // When autoloaded from $fpath, the whole file is called as the completion function and must complete
        // immediately.
        generator.script.append("""
                if [[ $funcstack[1] == %1$s ]]; then
                  %1$s "$@"
                else
                  (( $+functions[compdef] )) || { autoload -U compinit && compinit }
                  compdef %1$s %2$s
                fi
                """.formatted(function, program));
        return generator.script.toString();
    }

    private void add(String function, CommandLine command) {
        Map<CommandLine, String> names = new LinkedHashMap<>();
        command.getSubcommands()
                .forEach((name, child) -> names.merge(child, name, (first, second) -> first + "|" + second));
        script.append(function).append("() {\n");
        if (names.isEmpty()) {
            String synopsis = String.join(" ", command.getCommandSpec().usageMessage().customSynopsis());
            List<String> positionals = new ArrayList<>();
            if (NameCompletion.takesNames(command.getCommandSpec())) {
                positionals.add("'" + (synopsis.contains("FILE") ? "1" : "*") + ":NAME:" + NAMES_FUNCTION + "'");
            }
            if (synopsis.contains("FILE")) {
                positionals.add("'*:FILE:_files'");
            }
            appendArguments(command.getCommandSpec(), positionals);
        } else {
            if (command.getParent() == null) {
                // _arguments drops the words before each subcommand.
                script.append("  local -a typed_words=(${(Q)words[2,CURRENT-1]})\n");
            }
            script.append("  local curcontext=$curcontext ret=1\n  local -a state line commands\n");
            appendArguments(command.getCommandSpec(), List.of("'(-)1: :->command'", "'(-)*:: :->rest' && ret=0"));
            script.append("  case $state in\n    command)\n      commands=(\n");
            names.forEach((child, name) -> script.append("        ")
                    .append(quote(name.replaceFirst("\\|.*", "") + ":" + description(child))).append('\n'));
            script.append(
                    "      )\n      _describe command commands && ret=0 ;;\n    rest)\n      case $words[1] in\n");
            names.forEach((child, name) -> script.append("        ").append(name).append(") ")
                    .append(functionName(function, name)).append(" && ret=0 ;;\n"));
            script.append("      esac ;;\n  esac\n  return ret\n");
        }
        script.append("}\n");
        names.forEach((child, name) -> add(functionName(function, name), child));
    }

    private static String functionName(String parent, String name) {
        return parent + "_" + name.replaceFirst("\\|.*", "");
    }

    private static String description(CommandLine command) {
        return command.getCommandSpec().usageMessage().description()[0];
    }

    private void appendArguments(CommandSpec command, List<String> positionals) {
        List<String> lines = new ArrayList<>();
        // In some commands, everything after the first positional argument belongs to another program.
        lines.add("  _arguments -s -S" + (command.parser().stopAtPositional() ? " -A '-*'" : "")
                + (command.subcommands().isEmpty() ? "" : " -C"));
        for (OptionSpec option : command.options()) {
            if (!option.hidden()) {
                for (String name : option.names()) {
                    lines.add(optionSpec(option, name));
                }
            }
        }
        lines.addAll(positionals);
        script.append(String.join(" \\\n    ", lines)).append('\n');
    }

    private static String optionSpec(OptionSpec option, String name) {
        boolean repeated = List.class.isAssignableFrom(option.type());
        String prefix = repeated ? "*" : "(" + String.join(" ", option.names()) + ")";
        String explanation = "[" + String.join(" ", option.description()).replace("\\", "\\\\").replace("[", "\\[")
                .replace("]", "\\]") + "]";
        if (!FlagSpecs.needsValue(option)) {
            return quote(prefix + name + explanation);
        }
        String label = option.paramLabel();
        return quote(prefix + name + (name.startsWith("--") ? "=" : "+") + explanation + ":" + escapeColons(label) + ":"
                + (label.contains("FILE") ? "_files" : " "));
    }

    private static String escapeColons(String text) {
        return text.replace("\\", "\\\\").replace(":", "\\:");
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
