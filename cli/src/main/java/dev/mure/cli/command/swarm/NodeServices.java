package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.doctor.EngineChecks;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.CommandResult;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.node.Directories;
import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Controls the systemd services that the Mure package installs: a manager and an agent, which make this host a cluster
 * node.
 */
final class NodeServices {

    static final String MANAGER_UNIT = "mure-manager.service";
    static final String AGENT_UNIT = "mure-agent.service";
    /** The file in a data directory that exists while the node is a member. */
    static final String CERTIFICATE = "certificates/node.pem";
    /** Socket unit that starts the agent on the first connection. */
    private static final String AGENT_SOCKET_UNIT = "mure-agent.socket";

    /** Runs external commands. */
    interface ProcessRunner {

        /** Runs a command to completion and returns all its output. */
        CommandResult run(String... command) throws IOException, InterruptedException;
    }

    private static final String UNIT_FILE = "usr/lib/systemd/system/" + MANAGER_UNIT;
    private static final String DATA_DIR = "var/lib/mure";
    private static final String SETTINGS_DIR = "etc/mure";
    private static final String ENABLED_UNITS_DIR = "etc/systemd/system/multi-user.target.wants";
    /**
     * Directory in memory that is deleted after the first start, because a token and {@code --init} are not needed
     * later.
     */
    private static final String FIRST_START_DIR = "run/mure-first";

    /**
     * Exists from the start of {@code init} or {@code join} until its end. Its two lines are the {@link NodeSetup#key}
     * and the managers.
     */
    private static final String UNFINISHED_FILE = SETTINGS_DIR + "/unfinished-join";
    /** The flags that belong to one cluster, and never outlast the membership in it. */
    private static final List<String> CLUSTER_FLAGS = List.of("--standby", "--join");
    private static final List<String> NODE_FLAGS = List.of("--advertise", "--http-port", "--name", "--runtime");
    /** Exit codes above this one mean that a signal has ended the program. */
    private static final int SIGNAL_EXIT_BASE = 128;
    private static final Duration STATUS_INTERVAL = Duration.ofSeconds(3);
    private static final Duration AGENT_EXIT_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Path root;
    private final ProcessRunner runner;

    /**
     * Creates the controller.
     *
     * @param root the root of the file system in which the services are installed
     */
    NodeServices(Path root, ProcessRunner runner) {
        this.root = root;
        this.runner = runner;
    }

    static NodeServices ofThisHost() {
        return new NodeServices(Path.of("/"),
                command -> CommandResult.run(new ProcessBuilder(command).redirectErrorStream(true)));
    }

    /** Returns warnings about an engine on which some tasks cannot run. */
    List<String> engineWarnings() {
        return new EngineChecks(root).snapWarning().stream().toList();
    }

    boolean areInstalled() {
        return Files.exists(root.resolve(UNIT_FILE));
    }

    /** Fails with a one-line message, before anything is changed, if this host cannot become a new node. */
    private void requireUnjoined(NodeSetup setup) throws IOException {
        if (!areInstalled()) {
            throw failure(
                    "Mure's systemd services are not installed here: install the package, or start 'mure manager'"
                            + " and 'mure agent' yourself; see 'mure manager --help'");
        }
        if (!Files.isWritable(root.resolve("etc"))) {
            throw failure("only root can make this machine a node: run it with sudo");
        }
        if (hasCertificate() && !unfinishedLine(0).equals(setup.key())) {
            throw failure(hasUnfinishedJoin()
                    ? "This node has started to join another swarm, or with another availability. Repeat that command,"
                            + " or undo it with 'mure swarm leave'."
                    : "This node is already part of a swarm. Use 'mure swarm leave' to leave this swarm and join"
                            + " another one.");
        }
    }

    private boolean hasCertificate() {
        return Files.exists(root.resolve(DATA_DIR).resolve(CERTIFICATE));
    }

    private String unfinishedLine(int index) throws IOException {
        Path file = root.resolve(UNFINISHED_FILE);
        return Files.exists(file) ? Files.readString(file).lines().skip(index).findFirst().orElse("") : "";
    }

    /**
     * Starts both services, enables them at boot, and waits until the node is ready. Continues an earlier attempt that
     * failed or was interrupted. A failure disables the services, and restores their settings.
     */
    void start(NodeSetup setup, Invocation invocation) {
        try {
            requireUnjoined(setup);
            if (Files.exists(root.resolve(UNFINISHED_FILE)) && !isActive(MANAGER_UNIT)) {
                // The earlier attempt may still be trying, with other options, or have reached the start limit.
                stopManager();
            }
            UnitSettings manager = managerSettings();
            UnitSettings agent = agentSettings();
            // Other users must still see that the files exist, for areConfigured.
            Files.createDirectories(root.resolve(SETTINGS_DIR));
            PrivateFile.write(root.resolve(UNFINISHED_FILE), setup.key() + '\n' + setup.managers() + '\n');
            manager.without(CLUSTER_FLAGS).without(setup.firstStartOptions()).with(setup.managerOptions()).write();
            agent.without(CLUSTER_FLAGS).with(agent.has("--runtime") ? List.of() : List.of("--runtime", "docker"))
                    .with(setup.agentOptions()).write();
            try {
                enableManager(setup, invocation);
                // Last, so that scripts can tell from this unit whether the machine has joined.
                enable(AGENT_UNIT, invocation);
            } catch (CommandException e) {
                disable(manager, agent, !hasCertificate());
                throw e;
            }
            Files.deleteIfExists(root.resolve(UNFINISHED_FILE));
            syncConfiguration();
        } catch (IOException e) {
            throw failure("this machine can't be made a node: " + PrivateFile.reason(e));
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    private void enableManager(NodeSetup setup, Invocation invocation) throws IOException, InterruptedException {
        Path directory = Files.createDirectories(root.resolve(FIRST_START_DIR),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
        String options = "MURE_FIRST_ARGS=" + String.join(" ", setup.firstStartOptions());
        // The unit outlives an interrupted command, and needs the other options when it restarts.
        Runnable deleteToken = () -> {
            try {
                if (Files.deleteIfExists(directory.resolve("token"))) {
                    PrivateFile.write(directory.resolve("manager.env"), options + '\n');
                }
            } catch (IOException e) {
                // The next join, leave or reboot deletes the directory.
            }
        };
        try (var _ = invocation.environment().interrupts().register(deleteToken)) {
            String tokenOption = "";
            if (!setup.token().isEmpty()) {
                Path file = directory.resolve("token");
                PrivateFile.write(file, setup.token() + "\n");
                requireSuccess(runner.run("chown", "mure", file.toString()),
                        "can't give the user mure access to the join token");
                tokenOption = " --token-file /" + FIRST_START_DIR + "/token";
            }
            PrivateFile.write(directory.resolve("manager.env"), options + tokenOption + '\n');
            enable(MANAGER_UNIT, invocation);
            Directories.deleteTree(directory);
        } finally {
            deleteToken.run();
        }
    }

    /** True if {@code init} or {@code join} failed or was interrupted before it enabled the agent. */
    private boolean hasUnfinishedJoin() {
        return Files.exists(root.resolve(UNFINISHED_FILE))
                && !Files.exists(root.resolve(ENABLED_UNITS_DIR).resolve(AGENT_UNIT), LinkOption.NOFOLLOW_LINKS);
    }

    /**
     * Takes the node out of the cluster if its join has not finished.
     *
     * @return false if the node has to leave as usual; a manager that was already admitted is then running
     */
    boolean abandonUnfinishedJoin(Invocation invocation) {
        try {
            if (!hasUnfinishedJoin() || isActive(AGENT_UNIT) || (isManager() && isActive(MANAGER_UNIT))) {
                return false;
            }
            List<String> command = new ArrayList<>(List.of(root.resolve("usr/lib/mure/bin/mure").toString(), "manager",
                    "--abandon-join", "--standby", "--data-dir", root.resolve(DATA_DIR).toString()));
            String managers = unfinishedLine(1);
            if (!managers.isEmpty()) {
                command.addAll(List.of("--join", managers));
            }
            stopManager();
            CommandResult result = runner.run(command.toArray(String[]::new));
            if (Files.exists(root.resolve(DATA_DIR).resolve(DataDirectory.MANAGER_IDENTITY))) {
                // It may have a vote, which only a running manager can give up.
                enable(MANAGER_UNIT, invocation);
                return false;
            }
            requireSuccess(result, "the unfinished join can't be undone");
            invocation.warn(lastMessage(result.output()).stream().toList());
            return true;
        } catch (IOException e) {
            throw failure("the unfinished join can't be undone: " + PrivateFile.reason(e));
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    /** True if the directory is the one that the services use. */
    boolean useDirectory(Path dataDirectory) {
        return dataDirectory.toAbsolutePath().normalize().equals(root.resolve(DATA_DIR));
    }

    /** True if this host's manager is serving its socket; otherwise the node is a worker. */
    boolean isManager() {
        return Files.exists(root.resolve("run/mure/mure.sock"));
    }

    /** True if {@code mure swarm init} or {@code join} may have started the services on this host. */
    boolean areConfigured() {
        return Files.exists(root.resolve(SETTINGS_DIR).resolve("agent.env"))
                || Files.exists(root.resolve(UNFINISHED_FILE));
    }

    /**
     * Disables the services after the node has left. First waits for the agent, which exits by itself once its tasks
     * have terminated.
     */
    void stop() {
        try {
            Deadline deadline = Deadline.after(AGENT_EXIT_TIMEOUT);
            while (isActive(AGENT_UNIT) && !deadline.isExpired()) {
                Thread.sleep(POLL_INTERVAL);
            }
            disable(managerSettings().without(CLUSTER_FLAGS).without(NODE_FLAGS),
                    agentSettings().without(CLUSTER_FLAGS).without(NODE_FLAGS), true);
        } catch (IOException e) {
            throw failure(
                    "the node left, but its services are still enabled: run 'systemctl disable --now " + AGENT_UNIT
                            + " "
                            + MANAGER_UNIT + "'");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private UnitSettings managerSettings() throws IOException {
        return UnitSettings.read(root.resolve(SETTINGS_DIR).resolve("manager.env"), "MURE_MANAGER_ARGS");
    }

    private UnitSettings agentSettings() throws IOException {
        return UnitSettings.read(root.resolve(SETTINGS_DIR).resolve("agent.env"), "MURE_AGENT_ARGS");
    }

    private boolean isActive(String unit) throws IOException, InterruptedException {
        return runner.run("systemctl", "is-active", "--quiet", unit).exitCode() == 0;
    }

    private void stopManager() throws IOException, InterruptedException {
        runner.run("systemctl", "stop", MANAGER_UNIT);
        runner.run("systemctl", "reset-failed", MANAGER_UNIT);
    }

    /**
     * Stops and disables the services, and leaves them with the given settings.
     *
     * @param undone false if a join remains to be repeated or undone
     */
    private void disable(UnitSettings manager, UnitSettings agent, boolean undone)
            throws IOException, InterruptedException {
        runner.run("systemctl", "disable", "--now", AGENT_SOCKET_UNIT, AGENT_UNIT, MANAGER_UNIT);
        manager.writeOrDelete();
        agent.writeOrDelete();
        Directories.deleteTree(root.resolve(FIRST_START_DIR));
        if (undone) {
            Files.deleteIfExists(root.resolve(UNFINISHED_FILE));
        }
        syncConfiguration();
    }

    /** Makes the settings and the links of enabled units survive a power cut. systemctl does not sync its links. */
    private void syncConfiguration() throws IOException {
        for (String name : List.of(ENABLED_UNITS_DIR, SETTINGS_DIR, "etc")) {
            Path directory = root.resolve(name);
            if (Files.isDirectory(directory)) {
                DurableFiles.sync(directory);
            }
        }
    }

    private void enable(String unit, Invocation invocation) throws IOException, InterruptedException {
        Thread reporter = Thread.ofPlatform().daemon().name("unit-status").start(() -> reportStatus(unit, invocation));
        CommandResult started;
        try {
            started = runner.run("systemctl", "enable", "--now", unit);
        } finally {
            reporter.interrupt();
        }
        if (started.exitCode() > SIGNAL_EXIT_BASE) {
            // The signal went to the process group. The unit has not failed, and may be about to become a voter.
            throw new InterruptedException();
        }
        if (started.exitCode() != 0) {
            throw failure(failureReason(unit, started.output()));
        }
    }

    /** Prints what a starting unit waits for, whenever that changes, until the thread is interrupted. */
    private void reportStatus(String unit, Invocation invocation) {
        String previous = "";
        try {
            while (true) {
                Thread.sleep(STATUS_INTERVAL);
                CommandResult shown = runner.run("systemctl", "show", "--property", "StatusText", "--value", unit);
                String status = shown.output().strip();
                if (shown.exitCode() == 0 && !status.isEmpty() && !status.equals(previous)) {
                    invocation.warn(List.of(status));
                    invocation.err().flush();
                    previous = status;
                }
            }
        } catch (IOException | InterruptedException e) {
            // The start reports its own outcome.
        }
    }

    /** Returns the service's own last error message, or else systemd's. */
    private String failureReason(String unit, String systemctlOutput) throws IOException, InterruptedException {
        return lastMessage(
                runner.run("journalctl", "--unit", unit, "--lines", "50", "--output", "cat", "--no-pager").output())
                .orElseGet(
                        () -> systemctlOutput.strip().replaceAll("(?m)^Created symlink.*\\R", "").replace('\n', ' '));
    }

    private static Optional<String> lastMessage(String output) {
        return output.lines()
                .filter(line -> line.startsWith("mure "))
                .reduce((_, last) -> last)
                .map(line -> line.substring(line.indexOf(": ") + 2));
    }

    private static CommandException interrupted() {
        Thread.currentThread().interrupt();
        return new CommandException(ExitCode.INTERRUPTED,
                "interrupted: repeat the command, or undo the partial setup with 'mure swarm leave'");
    }

    private static void requireSuccess(CommandResult result, String problem) {
        if (result.exitCode() != 0) {
            throw failure(problem + ": " + result.output().strip());
        }
    }

    private static CommandException failure(String line) {
        return new CommandException(ExitCode.FAILURE, line);
    }
}
