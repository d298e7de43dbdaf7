package dev.mure.it.browser;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureCli;
import dev.mure.lab.Polling;
import dev.mure.lab.RunningCli;

/** A running {@code mure ui} process of one user. */
public final class RunningUi implements AutoCloseable {

    private final RunningCli command;

    private RunningUi(RunningCli command) {
        this.command = command;
    }

    /** Starts the process and waits until it prints its URL. */
    public static RunningUi start(MureCli user) {
        RunningCli command = user.start("ui", "--no-open");
        Polling.until("mure ui prints its address", ClusterHarness.CONVERGENCE_TIMEOUT,
                () -> command.output().endsWith("\n") || !command.isAlive());
        if (!command.isAlive()) {
            throw new IllegalStateException("mure ui ended: " + command.await(ClusterHarness.CONVERGENCE_TIMEOUT));
        }
        return new RunningUi(command);
    }

    /** Returns the URL of the overview, including the access key. */
    public String address() {
        return command.output().strip();
    }

    @Override
    public void close() {
        command.kill();
    }
}
