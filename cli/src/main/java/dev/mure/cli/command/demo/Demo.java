package dev.mure.cli.command.demo;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.Program;
import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.Environment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Interrupts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterFolder;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.Distribution;
import dev.mure.lab.LabFailure;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.Network;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure demo}: makes a cluster on this machine, tells its story, and leaves nothing behind. */
public final class Demo implements Command {
    private static final List<String> NODES = List.of("node1", "node2", "node3");

    private final Program program;

    /**
     * @param program runs the commands that are shown
     */
    public Demo(Program program) {
        this.program = program;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]",
                "Show on this machine what Mure does: a cluster, updates, a killed leader.",
                "",
                "Starts three managers and three agents as processes on loopback, needs neither Docker nor root, and"
                        + " cleans up after itself. Takes about a minute.")
                .flag("--keep", "Leave the cluster running and say how to talk to it.")
                .flag("--quick", "Make no pauses for people who watch.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().noArguments();
        Distribution distribution = Distribution.ofThisProcess().orElseThrow(() -> new CommandFailure(ExitCode.FAILURE,
                "the demo starts managers and agents: start it with the launcher bin/mure"));
        try {
            ClusterFolder folder = ClusterFolder.create("mure-demo-");
            try (Interrupts.Registration _ = invocation.environment().interrupts().before(folder::close)) {
                show(invocation, distribution, folder);
                return ExitCode.OK;
            }
        } catch (LabFailure e) {
            throw new CommandFailure(ExitCode.FAILURE, LabFailure.line(e));
        }
    }

    private void show(Invocation invocation, Distribution distribution, ClusterFolder folder) {
        try {
            LocalCluster cluster = start(invocation.environment(), distribution, folder);
            Story story = new Story(program, invocation.environment(), cluster);
            story.tell(invocation.flags().isSet("--quick"));
            if (invocation.flags().isSet("--keep")) {
                story.sayHowToGoOn();
                folder.leaveRunning();
            } else {
                story.end();
                cluster.terminate();
                cluster.close();
            }
        } catch (IOException | UncheckedIOException | LabFailure e) {
            throw folder.isClosed()
                    ? new CommandFailure(ExitCode.INTERRUPTED, "interrupted")
                    : new CommandFailure(ExitCode.FAILURE, LabFailure.line(e) + "; see the logs in " + folder.path());
        } finally {
            // Unless all went well: its logs say why not.
            folder.leaveFiles();
        }
    }

    private static LocalCluster start(Environment environment, Distribution distribution, ClusterFolder folder) {
        environment.out().append("\nThree managers and three agents are started, each a process of its own, in "
                + folder.path() + ".\n").flush();
        long begin = environment.time().nanoTime();
        LocalCluster cluster = LocalCluster.start(new ClusterShape(NODES, NODES, List.of(), Set.of(Equipment.SESSION)),
                new AgentRuntime.Processes(), new Network.Loopback(), distribution, folder);
        Duration took = Duration.ofNanos(environment.time().nanoTime() - begin);
        environment.out()
                .append("They are ready after " + took.toSeconds() + "." + took.toMillisPart() / 100 + " seconds.\n");
        return cluster;
    }
}
