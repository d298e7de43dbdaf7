package dev.mure.cli.command.demo;

import dev.mure.cli.command.Program;
import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.Environment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Screen;
import dev.mure.lab.FreePorts;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Polling;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** What the demo does and says, step by step. The commands are run as they are printed. */
final class Story {
    private static final String SERVICE = "web";
    private static final String SECRET = "password";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Program program;
    private final Environment environment;
    private final PrintStream out;
    private final LocalCluster cluster;
    private final Path folder;

    Story(Program program, Environment environment, LocalCluster cluster) {
        this.program = program;
        this.environment = environment.with("MURE_HOST", cluster.hosts()).inside(environment.screen());
        this.out = environment.out();
        this.cluster = cluster;
        this.folder = cluster.folder();
    }

    /** @param quick whether nobody has to follow */
    void tell(boolean quick) throws IOException {
        out.append("$ export MURE_HOST=" + cluster.hosts() + "\n");
        expect(ExitCode.OK, "node", "ls");
        say("A password for later. No disk of a node will ever have it:");
        expect(ExitCode.OK, "secret", "create", SECRET, write("swordfish"));

        // Nodes of one machine share it: the first agent to listen answers for all.
        int port = FreePorts.next();
        say("A service with three tasks, at first from the image web:1. It answers on port " + port
                + " of every node:");
        expect(ExitCode.OK, "service", "create", "--name", SERVICE, "--replicas", "3", "--publish",
                port + ":80", "--update-delay", quick ? "0s" : "1s", "--update-monitor",
                quick ? "500ms" : "2s", "web:1");
        try (Visitors visitors = new Visitors(port)) {
            tellOfUpdates();
            out.append('\n').append(visitors.leave()).append('\n');
        }
    }

    private void tellOfUpdates() throws IOException {
        say("From now on requests are sent to it all the time. A rolling update replaces one task after another:");
        expect(ExitCode.OK, "service", "update", "--image", "web:2", SERVICE);
        say("Under each task stands what it replaced:");
        expect(ExitCode.OK, "service", "ps", SERVICE);

        ManagerNode killed = updateWhileTheLeaderIsKilled();
        say("All tasks run web:3, and the cluster has another leader:");
        expect(ExitCode.OK, "service", "ls");
        expect(ExitCode.OK, "node", "ls");
        say("The killed manager is started again; it catches up by itself.");
        killed.process().start();

        say("web:broken ends as soon as it is started. The update stops before it does more harm, and says why:");
        expect(ExitCode.PAUSED, "service", "update", "--image", "web:broken", SERVICE);
        expect(ExitCode.OK, "service", "inspect", "--format", "{{.UpdateStatus.State}}: {{.UpdateStatus.Message}}",
                SERVICE);
        expect(ExitCode.OK, "service", "ps", "--filter", "name=web.1", SERVICE);

        say("With a fixed image it goes on. This one reads the password:");
        expect(ExitCode.OK, "service", "update", "--image", "web:4", "--secret-add", SECRET, SERVICE);
        expect(ExitCode.OK, "service", "ps", SERVICE);
        out.append(SERVICE + ".1 writes: " + lastLine(1) + "\n");

        say("Another password is a rolling update of the services that have it:");
        expect(ExitCode.OK, "secret", "update", SECRET, write("tuna"));
        out.append(SERVICE + ".1 writes: " + lastLine(1) + "\n");
    }

    void end() {
        say("That was it. Everything is stopped and removed:");
        expect(ExitCode.OK, "service", "rm", SERVICE);
        Polling.until("the tasks to end", PATIENCE, () -> cluster.reader().tasks().isEmpty());
        out.flush();
    }

    void sayHowToGoOn() {
        say("The cluster goes on. To talk to it:");
        out.append("    export MURE_HOST=" + cluster.hosts() + "\n    mure service ls\n");
        say("To stop it:");
        String pids = cluster.processes().stream().map(process -> Long.toString(process.pid()))
                .collect(Collectors.joining(" "));
        out.append("    mure service rm web && sleep 2 && kill " + pids + " && rm -r " + folder + "\n");
        out.flush();
    }

    private String write(String password) throws IOException {
        return Files.writeString(folder.resolve(SECRET), password + "\n").toString();
    }

    /** The last line that the running task of a slot wrote. */
    private String lastLine(int slot) throws IOException {
        for (TaskView task : cluster.reader().tasks()) {
            if (task.getTask().getSlot() == slot
                    && task.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING) {
                List<String> lines = Files.readAllLines(folder.resolve(task.getNodeName()).resolve("agent/process")
                        .resolve(task.getTask().getId()).resolve("output.log"));
                return lines.isEmpty() ? "" : lines.getLast();
            }
        }
        return "";
    }

    /** The update is followed in lines and not redrawn, because the kill is told in the middle of it. */
    private ManagerNode updateWhileTheLeaderIsKilled() {
        say("Another update; as soon as the first task runs web:3, the leading manager is killed:");
        FutureTask<ManagerNode> kill = new FutureTask<>(this::killTheLeaderInTheMiddle);
        Thread killer = new Thread(kill, "mure-demo-kill");
        killer.setDaemon(true);
        killer.start();
        expect(environment.inside(Screen.NONE), ExitCode.OK, "service", "update", "--image", "web:3", SERVICE);
        try {
            return kill.get(1, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new CommandFailure(ExitCode.FAILURE,
                    "the leader could not be killed in the middle of the update: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted");
        }
    }

    private ManagerNode killTheLeaderInTheMiddle() {
        Polling.until("the first task with web:3", PATIENCE, () -> runsAnyOf("web:3"));
        ManagerNode leader = cluster.leader();
        leader.kill();
        out.append("*** kill -9 " + leader.process().pid() + ": the leader, manager of " + leader.name() + " ***\n");
        out.flush();
        return leader;
    }

    private boolean runsAnyOf(String image) {
        for (TaskView task : cluster.reader().tasks()) {
            if (task.getImage().equals(image)
                    && task.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING) {
                return true;
            }
        }
        return false;
    }

    private void say(String text) {
        out.append("\n").append(text).append("\n");
        out.flush();
    }

    private void expect(ExitCode expected, String... arguments) {
        expect(environment, expected, arguments);
    }

    private void expect(Environment surroundings, ExitCode expected, String... arguments) {
        out.append("$ mure");
        for (String argument : arguments) {
            boolean plain = argument.indexOf(' ') < 0 && argument.indexOf('{') < 0;
            out.append(plain ? " " + argument : " '" + argument + "'");
        }
        out.append("\n");
        out.flush();
        ExitCode exitCode = program.run(surroundings, arguments);
        if (exitCode != expected) {
            throw new CommandFailure(ExitCode.FAILURE,
                    "the command above ended with " + exitCode.number() + " and not with "
                            + expected.number() + "; see the logs in " + folder);
        }
    }
}
