package dev.mure.cli.command.swarm;

/** The instructions for unlocking a manager, with Docker's wording. */
final class UnlockText {
    private UnlockText() {}

    static String of(String key) {
        return "To unlock a swarm manager after it restarts, run the `mure swarm unlock`\n"
                + "command and provide the following key:\n\n    " + key + "\n\n"
                + "Remember to store this key in a password manager, since without it you\n"
                + "will not be able to restart the manager.\n";
    }
}
