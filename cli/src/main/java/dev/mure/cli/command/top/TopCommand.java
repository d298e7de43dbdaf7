package dev.mure.cli.command.top;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.Terminal;
import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure top}: the web UI's overview in a terminal. */
public final class TopCommand implements Command {

    /** Width at which text is wrapped in a file or a pipe. */
    private static final int WIDTH_WITHOUT_TERMINAL = 160;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Monitor all services and nodes, and their resource usage.", "",
                "Items that need attention come first, and services that are scaled to 0 last. Services are grouped by"
                        + " stack, and hashes in image tags are shortened.",
                "", "Arrows or j and k move, Enter opens a row for its explanation and its tasks, Esc goes back,"
                        + " / searches, n shows the nodes, q quits. The view is read-only.",
                "", "Without a terminal, prints one snapshot. NO_COLOR turns colours off.")
                .flag("--once", "Print one snapshot, even on a terminal.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        CliEnvironment environment = invocation.environment();
        boolean smartTerminal = environment.screen().isTerminal() && !"dumb".equals(environment.variable("TERM"));
        boolean coloured = smartTerminal && environment.variable("NO_COLOR") == null;
        ClusterWatch watch = new ClusterWatch(invocation.client());
        ClusterSnapshot first = watch.first();
        Optional<Terminal> terminal =
                smartTerminal && !invocation.flags().isSet("--once") ? Terminal.enterRawMode() : Optional.empty();
        if (terminal.isEmpty()) {
            watch.close();
            printOnce(invocation, first, coloured);
            return ExitCode.OK;
        }
        FullScreen screen = new FullScreen(terminal.get(), invocation.out(), coloured);
        try (InterruptHooks.Registration _ = environment.interrupts().register(screen::close); screen) {
            new LiveTop(invocation.client(), environment.time(), screen, terminal.get().size(), first)
                    .run(watch, invocation.in());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return ExitCode.OK;
    }

    private static void printOnce(Invocation invocation, ClusterSnapshot cluster, boolean coloured) {
        Screen screen = invocation.environment().screen();
        TopSnapshot snapshot = TopSnapshot.of(cluster, Duration.ZERO);
        snapshot = snapshot.with(snapshot.details().withUsage(DetailPoller.tryCall(invocation.client(),
                GetUsageRequest.getDefaultInstance(), GetUsageResponse.getDefaultInstance())));
        for (StyledLine line : ScreenFrame.renderAll(snapshot,
                screen.isTerminal() ? screen.columns() : WIDTH_WITHOUT_TERMINAL)) {
            invocation.out().append(line.print(coloured)).append('\n');
        }
    }
}
