package dev.mure.backup;

import java.io.Console;
import java.util.Optional;

/** Prompts the user for a passphrase without echoing the input. */
@FunctionalInterface
public interface PassphrasePrompt {

    /** Returns the typed line; empty if there is no terminal or the input has ended. */
    Optional<String> read(String prompt);

    /** Prompts on the terminal that this process was started from. */
    @SuppressWarnings("SystemConsoleNull") // Since JDK 25, System.console() again returns null without a terminal.
    PassphrasePrompt ON_TERMINAL = prompt -> {
        Console console = System.console();
        return console == null || !console.isTerminal()
                ? Optional.empty()
                : Optional.ofNullable(console.readPassword("%s", prompt)).map(String::new);
    };
}
