package dev.mure.it.browser;

import dev.mure.lab.LocalCluster;
import dev.mure.lab.MureCli;
import dev.mure.lab.Polling;
import dev.mure.lab.RunningCli;

/** {@code mure ui} of one user. */
public final class RunningUi implements AutoCloseable {

    private final RunningCli command;

    private RunningUi(RunningCli command) {
        this.command = command;
    }

    /** Returns when it has printed its address. */
    public static RunningUi start(MureCli user) {
        RunningCli command = user.start("ui", "--no-open");
        Polling.until("mure ui prints its address", LocalCluster.SETTLE_LIMIT,
                () -> command.written().endsWith("\n") || !command.isAlive());
        if (!command.isAlive()) {
            throw new IllegalStateException("mure ui ended: " + command.await(LocalCluster.SETTLE_LIMIT));
        }
        return new RunningUi(command);
    }

    /** With the key. It leads to the overview. */
    public String address() {
        return command.written().strip();
    }

    @Override
    public void close() {
        command.kill();
    }
}
