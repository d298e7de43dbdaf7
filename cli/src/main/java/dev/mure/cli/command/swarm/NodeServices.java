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

/**
 * Controls the systemd services that the Mure package installs: a manager and an agent, which make this host a cluster
 * node.
 */
final class NodeServices {

    static final String MANAGER = "mure-manager.service";
    static final String AGENT = "mure-agent.service";
    /** Socket unit that starts the agent on the first connection. */
    private static final String AGENT_SOCKET = "mure-agent.socket";

    /** Runs external commands. */
    interface Programs {

        /** The exit code and output of a command. */
        record Result(int exitCode, String output) {}

        /** Runs a command to completion and returns all its output. */
        Result run(String... command) throws IOException, InterruptedException;
    }

    private static final String UNIT = "usr/lib/systemd/system/" + MANAGER;
    private static final String DATA = "var/lib/mure";
    private static final String SETTINGS = "etc/mure";
    /**
     * Directory in memory that is deleted after the first start, because a token and {@code --init} are not needed
     * later.
     */
    private static final String FIRST = "run/mure-first";

    private static final Duration TASKS_END = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(200);

    private final Path root;
    private final Programs programs;

    /**
     * Creates the controller.
     *
     * @param root the root of the file system in which the services are installed
     */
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

    /** Fails with a one-line message, before anything is changed, if this host cannot become a new node. */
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
     * Starts both services, enables them at boot, and waits until the node is ready. Leaves nothing behind on failure.
     *
     * @param managerOptions the options for every start of the manager
     * @param firstStartOptions the additional options for its first start
     * @param token the join token for the first start; empty if none is needed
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

    /** True if this host's manager is serving its socket; otherwise the node is a worker. */
    boolean manages() {
        return Files.exists(root.resolve("run/mure/mure.sock"));
    }

    /** True if {@code mure swarm init} or {@code join} started the services on this host. */
    boolean makeANode() {
        return Files.exists(root.resolve(SETTINGS).resolve("agent.env"));
    }

    /**
     * Disables the services after the node has left. First waits for the agent, which exits by itself once its tasks
     * have terminated.
     */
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

    /** Returns the service's own last error message, or else systemd's. */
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
