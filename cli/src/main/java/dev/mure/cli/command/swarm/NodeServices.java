package dev.mure.cli.command.swarm;

import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;

/** The services that a package of Mure installs: a manager and an agent, which make this machine a node of a cluster. */
final class NodeServices {

    static final String MANAGER = "mure-manager.service";
    static final String AGENT = "mure-agent.service";
    /** Whoever asks there has the agent started. */
    private static final String AGENT_SOCKET = "mure-agent.socket";

    /** Calls other programs. */
    interface Programs {

        /** What a program did. */
        record Result(int exitCode, String output) {}

        /** Runs it to its end, and answers with all that it wrote. */
        Result run(String... command) throws IOException, InterruptedException;
    }

    private static final String UNIT = "usr/lib/systemd/system/" + MANAGER;
    private static final String DATA = "var/lib/mure";
    private static final String SETTINGS = "etc/mure";
    /** In memory, and gone after the first start: a token and `--init` are of no use later. */
    private static final String FIRST = "run/mure-first";

    private static final Duration TASKS_END = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(200);

    private final Path root;
    private final Programs programs;

    /** @param root the file system that they are in */
    NodeServices(Path root, Programs programs) {
        this.root = root;
        this.programs = programs;
    }

    static NodeServices ofThisMachine() {
        return new NodeServices(Path.of("/"), command -> {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Programs.Result(process.waitFor(), output);
        });
    }

    boolean areInstalled() {
        return Files.exists(root.resolve(UNIT));
    }

    /** Refuses in one line what can't work, before anything is changed. */
    void requireFresh() {
        if (!areInstalled()) {
            throw failure(
                    "the services of Mure are not installed here: install its package, or start 'mure manager' and 'mure"
                            + " agent' yourself, as 'mure manager --help' says");
        }
        if (!Files.isWritable(root.resolve("etc"))) {
            throw failure("only root can make this machine a node: run it with sudo");
        }
        if (Files.exists(root.resolve(DATA).resolve("certificates/node.pem"))) {
            throw failure(
                    "This node is already part of a swarm. Use 'mure swarm leave' to leave this swarm and join another"
                            + " one.");
        }
    }

    /**
     * Starts both, now and whenever the machine starts, and waits until the node is ready. If that fails nothing is left of it.
     *
     * @param manager options of each start of the manager
     * @param first those of its first start
     * @param token for the first start; empty if none is needed
     */
    void start(List<String> manager, List<String> first, String token, List<String> agent) {
        try {
            settings("manager", "MURE_MANAGER_ARGS", manager);
            settings("agent", "MURE_AGENT_ARGS", agent);
            Path once = root.resolve(FIRST);
            Files.createDirectories(once,
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
            try {
                String more = "";
                if (!token.isEmpty()) {
                    Path file = once.resolve("token");
                    PrivateFile.write(file, token + "\n");
                    require(programs.run("chown", "mure", file.toString()), "the join token can't be handed over");
                    more = " --token-file /" + FIRST + "/token";
                }
                PrivateFile.write(once.resolve("manager.env"),
                        "MURE_FIRST_ARGS=" + String.join(" ", first) + more + "\n");
                enable(MANAGER);
                enable(AGENT);
            } finally {
                Files.deleteIfExists(once.resolve("token"));
                Files.deleteIfExists(once.resolve("manager.env"));
                Files.deleteIfExists(once);
            }
        } catch (IOException e) {
            throw failure("this machine can't be made a node: " + PrivateFile.reason(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitCode.INTERRUPTED,
                    "interrupted: 'mure swarm leave --force' undoes what was begun");
        }
    }

    /** Whether this machine's manager has its door open: else the node is a worker. */
    boolean manages() {
        return Files.exists(root.resolve("run/mure/mure.sock"));
    }

    /** Whether 'mure swarm init' or 'join' started them here. */
    boolean makeANode() {
        return Files.exists(root.resolve(SETTINGS).resolve("agent.env"));
    }

    /** The node has left: its services don't start again. An agent ends by itself when its tasks have. */
    void stop() {
        try {
            Deadline deadline = Deadline.in(TASKS_END);
            while (programs.run("systemctl", "is-active", "--quiet", AGENT).exitCode() == 0
                    && !deadline.isOver()) {
                Thread.sleep(LOOK);
            }
            programs.run("systemctl", "disable", "--now", AGENT_SOCKET, AGENT, MANAGER);
            forgetSettings();
        } catch (IOException e) {
            throw failure(
                    "the node left, but its services are still enabled: run 'systemctl disable --now " + AGENT + " "
                            + MANAGER + "'");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void settings(String name, String variable, List<String> options) throws IOException {
        Files.createDirectories(root.resolve(SETTINGS));
        Files.writeString(root.resolve(SETTINGS).resolve(name + ".env"),
                variable + "=" + String.join(" ", options) + "\n");
    }

    private void forgetSettings() throws IOException {
        for (String name : List.of("manager.env", "agent.env")) {
            Files.deleteIfExists(root.resolve(SETTINGS).resolve(name));
        }
    }

    private void enable(String unit) throws IOException, InterruptedException {
        Programs.Result started = programs.run("systemctl", "enable", "--now", unit);
        if (started.exitCode() != 0) {
            String why = reason(unit, started.output());
            programs.run("systemctl", "disable", "--now", AGENT_SOCKET, AGENT, MANAGER);
            forgetSettings();
            throw failure(why);
        }
    }

    /** What the program itself said at its end, else what systemd says. */
    private String reason(String unit, String said) throws IOException, InterruptedException {
        return programs.run("journalctl", "--unit", unit, "--lines", "50", "--output", "cat", "--no-pager")
                .output()
                .lines()
                .filter(line -> line.startsWith("mure "))
                .reduce((_, last) -> last)
                .map(line -> line.substring(line.indexOf(": ") + 2))
                .orElseGet(() -> said.strip().replaceAll("(?m)^Created symlink.*\\R", "").replace('\n', ' '));
    }

    private static void require(Programs.Result result, String otherwise) {
        if (result.exitCode() != 0) {
            throw failure(otherwise + ": " + result.output().strip());
        }
    }

    private static CommandException failure(String line) {
        return new CommandException(ExitCode.FAILURE, line);
    }
}
