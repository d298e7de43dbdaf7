package dev.mure.cli.command.completion;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.manual.ManPage;
import dev.mure.cli.process.ExitCode;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure completion}. */
public final class CompletionCommand implements Command {
    private final Supplier<CommandLine> allCommands;

    /**
     * @param allCommands builds the model of all commands to complete
     */
    public CompletionCommand(Supplier<CommandLine> allCommands) {
        this.allCommands = allCommands;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("bash|zsh|fish|man", "Print a shell completion script.", "",
                "Put 'source <(mure completion bash)' into ~/.bashrc, the same with zsh into ~/.zshrc, or 'mure"
                        + " completion fish | source' into ~/.config/fish/config.fish. With man, prints the man"
                        + " page. The packages include all of these.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String shell = invocation.flags().onlyArgument("bash|zsh|fish|man");
        CommandLine commands = allCommands.get();
        switch (shell) {
            case "bash" -> invocation.out().append(AutoComplete.bash("mure", commands));
            case "fish" -> invocation.out().append(FishScript.of("mure", commands));
            case "man" -> invocation.out().append(ManPage.mainPage(commands));
            case "zsh" -> invocation.out().append(ZshScript.of("mure", commands));
            default -> throw Flags.invalid("the shell", shell, "bash, zsh, fish or man");
        }
        return ExitCode.OK;
    }
}
