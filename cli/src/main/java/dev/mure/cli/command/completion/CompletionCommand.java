package dev.mure.cli.command.completion;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.manual.ManPage;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure completion}. */
public final class CompletionCommand implements Command {
    /** Wraps picocli's function. COMP_WORDS would not do, because it splits a manager's address at its colons. */
    private static final String BASH_NAMES = """

            function _complete_mure_with_names() {
              _complete_mure
              local current=${COMP_WORDS[COMP_CWORD]} name words
              [[ ${#COMPREPLY[@]} == 0 && $current != -* ]] || return 0
              read -ra words <<<"${COMP_LINE:0:COMP_POINT-${#current}}"
              while read -r name; do
                [[ $name != "$current"* ]] || COMPREPLY+=("$name")
              done < <(mure completion names -- "${words[@]:1}" 2>/dev/null)
            }
            complete -F _complete_mure_with_names -o default mure
            """;

    private final Supplier<CommandLine> allCommands;
    private final Function<List<String>, CommandLine> commandsFor;

    /**
     * @param allCommands builds the model of all commands to complete
     * @param commandsFor builds the model of the command that some arguments name
     */
    public CompletionCommand(Supplier<CommandLine> allCommands, Function<List<String>, CommandLine> commandsFor) {
        this.commandsFor = commandsFor;
        this.allCommands = allCommands;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("bash|zsh|fish|man", "Print a shell completion script.", "",
                "Put 'source <(mure completion bash)' into ~/.bashrc, the same with zsh into ~/.zshrc, or 'mure"
                        + " completion fish | source' into ~/.config/fish/config.fish. With man, prints the man"
                        + " page. The packages include all of these.",
                "",
                "The scripts also offer the names of services, stacks, nodes, volumes, networks, secrets and configs,"
                        + " if a manager responds within a second.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().arguments();
        if (!arguments.isEmpty() && arguments.getFirst().equals(NameCompletion.ARGUMENT)) {
            List<String> typed = arguments.subList(1, arguments.size());
            NameCompletion.names(commandsFor.apply(typed), typed, invocation.environment())
                    .forEach(name -> invocation.out().append(name).append('\n'));
            return ExitCode.OK;
        }
        String shell = invocation.flags().onlyArgument("bash|zsh|fish|man");
        CommandLine commands = allCommands.get();
        switch (shell) {
            case "bash" -> invocation.out().append(AutoComplete.bash("mure", commands)).append(BASH_NAMES);
            case "fish" -> invocation.out().append(FishScript.of("mure", commands));
            case "man" -> invocation.out().append(ManPage.mainPage(commands));
            case "zsh" -> invocation.out().append(ZshScript.of("mure", commands));
            default -> throw Flags.invalid("the shell", shell, "bash, zsh, fish or man");
        }
        return ExitCode.OK;
    }
}
