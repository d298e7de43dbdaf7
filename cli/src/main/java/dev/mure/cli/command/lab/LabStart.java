package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.lab.daemon.LabDaemon;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.lab.Distribution;
import dev.mure.lab.Lab;
import dev.mure.lab.LabFailure;
import dev.mure.lab.internal.ClusterHttpPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure lab start}: runs the lab daemon, either in this process or in a new background process. */
final class LabStart implements Command {
    /**
     * Hidden flag that makes the process the background daemon, which prints {@link #READY} or an error, and nothing
     * after that.
     */
    private static final String DAEMON_FLAG = "--keeper";
    private static final String READY = "ready";
    private static final ClusterHttpPorts DEFAULT_PORTS = new ClusterHttpPorts(7380, 7443);
    private static final int MAX_PORT = 65_535;

    static final int DEFAULT_COUNT = 3;

    @Override
    public CommandSpec spec() {
        return NamedLab.command("", "Start managers and agents as local processes.", "",
                "Needs neither Docker nor root. Returns when all are ready, and shows how to connect.", "",
                "Domains are served on 127.0.0.1, at the ports $MURE_HTTP_PORT and $MURE_HTTPS_PORT, else "
                        + DEFAULT_PORTS.http() + " and " + DEFAULT_PORTS.https() + ". A port that is taken is"
                        + " replaced by a free one.")
                .value("--managers", "N", "Number of managers, 1 to " + Lab.MAX_MANAGERS + " (default 3).")
                .value("--agents", "N", "Number of agents, 0 to " + Lab.MAX_AGENTS + " (default 3).")
                .flag("--foreground", "Run in the foreground: the lab stops when this process or its parent exits.")
                .hidden(DAEMON_FLAG, false)
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        NamedLab lab = NamedLab.of(invocation);
        int managers = parseCount(flags, "--managers", 1, Lab.MAX_MANAGERS);
        int agents = parseCount(flags, "--agents", 0, Lab.MAX_AGENTS);
        ClusterHttpPorts ports = new ClusterHttpPorts(
                parsePort(invocation, ClusterHttpPorts.HTTP_VARIABLE, DEFAULT_PORTS.http()),
                parsePort(invocation, ClusterHttpPorts.HTTPS_VARIABLE, DEFAULT_PORTS.https()));
        Distribution distribution =
                Distribution.ofThisProcess().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                        "a lab has managers and agents: start it with the launcher bin/mure"));
        LabDaemon.Setup setup = new LabDaemon.Setup(lab.name(), managers, agents, distribution);
        InterruptHooks interrupts = invocation.environment().interrupts();
        try {
            if (flags.isSet(DAEMON_FLAG)) {
                // If the waiting parent has exited, this write fails, which stops the lab.
                LabDaemon.run(setup, ports, interrupts, _ -> invocation.out().append(READY + "\n").flush());
            } else if (flags.isSet("--foreground")) {
                interruptOnParentExit(Thread.currentThread());
                LabDaemon.run(setup, ports, interrupts, lab::print);
            } else {
                startDaemon(setup, interrupts);
                lab.print(lab.send(List.of(LabDaemon.WELCOME)));
            }
            return ExitCode.OK;
        } catch (IOException | UncheckedIOException | LabFailure e) {
            throw new CommandException(ExitCode.FAILURE, LabFailure.line(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ExitCode.INTERRUPTED;
        }
    }

    private static int parseCount(Flags flags, String name, int min, int max) {
        String text = flags.value(name);
        return text == null ? DEFAULT_COUNT : parseNumber(name, text, min, max);
    }

    private static int parsePort(Invocation invocation, String variable, int defaultPort) {
        String text = invocation.environment().variable(variable);
        return text == null ? defaultPort : parseNumber(variable, text, 1, MAX_PORT);
    }

    private static int parseNumber(String name, String text, int min, int max) {
        int number = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
        if (number < min || number > max) {
            throw Flags.invalid(name, text, "a whole number from " + min + " to " + max);
        }
        return number;
    }

    private static void interruptOnParentExit(Thread thread) {
        ProcessHandle.current().parent().ifPresent(parent -> {
            var _ = parent.onExit().thenRun(thread::interrupt);
        });
    }

    /**
     * Starts the daemon in the background and returns when the lab is ready. Needs no timeout, because each of the
     * daemon's own waits has one.
     */
    static void startDaemon(LabDaemon.Setup setup, InterruptHooks interrupts) throws IOException {
        Process daemon = new ProcessBuilder("setsid", setup.distribution().launcher().toString(), "lab", "start",
                DAEMON_FLAG, "--name=" + setup.name(), "--managers=" + setup.managers(), "--agents=" + setup.agents())
                .redirectErrorStream(true).start();
        try (InterruptHooks.Registration _ = interrupts.register(daemon::destroy);
                BufferedReader output = daemon.inputReader()) {
            String failure = "the lab was killed during startup";
            for (String line = output.readLine(); !READY.equals(line); line = output.readLine()) {
                if (line == null) {
                    throw new CommandException(ExitCode.FAILURE, failure);
                }
                failure = line.startsWith("\t") ? failure : line.replaceFirst("^mure: ", "");
            }
        }
    }
}
