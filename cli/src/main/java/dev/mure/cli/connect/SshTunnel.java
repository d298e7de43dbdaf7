package dev.mure.cli.connect;

import dev.mure.cli.process.InterruptHooks;
import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.UnreachableException;
import dev.mure.node.CommandResult;
import dev.mure.node.ShellQuoting;
import dev.mure.node.UserLocale;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a socket in a private directory to a remote manager's socket. One {@code ssh} process carries all of a
 * command's connections. It exits when its standard input closes, and so with this process, however that ends.
 * Thread-safe.
 */
public final class SshTunnel {

    private static final String LOGGED_IN = "mure-logged-in";
    private static final String FORBIDDEN = "mure-forbidden";
    /** Replaces the end of the output, which a master connection with ControlPersist keeps open. */
    private static final String EXITED = "mure-exited";

    /** Ignores Ctrl-C, because a command may still need the manager to clean up. $0 is run after ssh. */
    private static final String LOCAL_SCRIPT =
            "trap '' INT HUP; ssh \"$@\"; code=$?; exec 2>/dev/null; eval \"$0\"; echo; echo " + EXITED
                    + "; exit $code";

    /** Overrides what would break the tunnel, and bounds the wait for a dead machine. The log joins the output. */
    private static final List<String> OPTIONS = List.of("-T", "-E", "/dev/stdout", "-oRemoteCommand=none",
            "-oClearAllForwardings=no", "-oExitOnForwardFailure=no", "-oLogLevel=INFO", "-oServerAliveInterval=10");
    private static final int COMMAND_NOT_FOUND = 127;
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

    private final SshAddress address;
    private @Nullable Process ssh;
    /** True if a further login would fail too, and might prompt again or get the user banned. */
    private boolean refused;
    private volatile @Nullable Path localSocket;
    private volatile boolean managerResponds;
    private volatile String problem = "";
    private volatile long firstLoginNanos;

    SshTunnel(SshAddress address) {
        this.address = address;
    }

    /** Logs in unless the tunnel is open, and checks that a manager is behind it. */
    synchronized void open() throws UnreachableException {
        if (refused) {
            throw new UnreachableException(problem);
        }
        if (ssh == null || !ssh.isAlive()) {
            long start = System.nanoTime();
            try {
                logIn();
            } finally {
                firstLoginNanos = firstLoginNanos == 0 ? System.nanoTime() - start : firstLoginNanos;
            }
        }
        if (!managerResponds) {
            probe();
        }
        problem = "";
    }

    private void logIn() throws UnreachableException {
        List<String> log = new ArrayList<>();
        Process process;
        try {
            process = start();
            BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
            try (var _ = InterruptHooks.SYSTEM.register(() -> process.descendants().forEach(ProcessHandle::destroy))) {
                for (String line = output.readLine(); line != null && !line.equals(EXITED); line = output.readLine()) {
                    if (line.equals(LOGGED_IN)) {
                        ssh = process;
                        managerResponds = false;
                        Thread.ofPlatform().daemon().name("ssh-log").start(() -> watchLog(output));
                        return;
                    }
                    if (!line.isBlank()) {
                        log.add(line.strip());
                    }
                }
            }
        } catch (IOException e) {
            throw failure("cannot run ssh: " + e.getMessage());
        }
        Optional<String> refusal = findRefusal(log, process.onExit().join().exitValue());
        refused = refusal.isPresent();
        throw failure(refusal.orElse((log.isEmpty() ? "ssh exited without a message" : log.getLast())
                + "; check that '" + address.loginCommand() + "' works"));
    }

    private Process start() throws IOException {
        Map<String, String> settings = readSettings();
        Path directory = Files.createTempDirectory("mure-ssh-");
        localSocket = directory.resolve("socket");
        String forwarding = localSocket + ":" + address.socket();
        String cleanup = "rm -rf " + ShellQuoting.quote(directory.toString());
        if (settings.containsKey("controlpath")) {
            // A master connection would keep the listener. With the user's configuration, theirs would be closed too.
            cleanup += "; ssh -F /dev/null -O cancel -S " + ShellQuoting.quote(settings.get("controlpath")) + " -L "
                    + ShellQuoting.quote(forwarding) + " " + address.host();
        }
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", LOCAL_SCRIPT, cleanup));
        // The timeout would include the time at a jump host's prompt.
        if (Stream.of("connecttimeout", "proxyjump", "proxycommand").noneMatch(settings::containsKey)) {
            command.add("-oConnectTimeout=10");
        }
        command.addAll(OPTIONS);
        command.addAll(List.of("-L", forwarding));
        command.addAll(address.arguments());
        command.add(command.size() - 1, "--");
        // The forwarding reports neither the login, nor whether a socket is forbidden or missing.
        command.add(("sh -c 's=%s; d=%s; echo; if [ -e $s -a ! -w $s ] || [ -d $d -a ! -x $d ]; then echo %s;"
                + " else echo %s; exec cat; fi'")
                .formatted(address.socket(), address.socket().getParent(), FORBIDDEN, LOGGED_IN));
        // Hints such as "touch your security key" go to standard error.
        return UserLocale.start(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT));
    }

    /** Returns the user's settings for the host, by lower-case keyword. */
    private Map<String, String> readSettings() {
        List<String> command = new ArrayList<>(List.of("ssh", "-G"));
        command.addAll(address.arguments());
        Map<String, String> settings = new HashMap<>();
        try {
            for (String line : CommandResult.run(new ProcessBuilder(command)).output().lines().toList()) {
                String[] parts = line.split(" ", 2);
                if (parts.length == 2 && !parts[1].equals("none")) {
                    settings.put(parts[0], parts[1]);
                }
            }
        } catch (IOException e) {
            // The login reports what is wrong with ssh.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return settings;
    }

    private Optional<String> findRefusal(List<String> log, int exitCode) {
        String text = String.join("\n", log);
        String login = "'" + address.loginCommand() + "'";
        if (log.contains(FORBIDDEN)) {
            return Optional.of("the user may not open " + address.socket() + ": run 'usermod -aG mure "
                    + Objects.requireNonNullElse(address.user(), "USER") + "' there as root");
        } else if (text.contains("HOST IDENTIFICATION HAS CHANGED")) {
            return Optional.of("its host key has changed: run " + login + " for the details");
        } else if (text.contains("Host key verification failed")) {
            return Optional.of("its host key is unknown: run " + login + " once, and check the fingerprint");
        } else if (text.contains("Permission denied") || text.contains("Too many authentication failures")) {
            return Optional.of("the login was refused: check the user's name and key with " + login);
        } else if (exitCode == COMMAND_NOT_FOUND) {
            return Optional.of("ssh is not installed: install the OpenSSH client");
        }
        return Optional.empty();
    }

    /** After the login, ssh logs only failures, such as a connection that it could not forward. */
    private void watchLog(BufferedReader log) {
        try (log) {
            while (log.readLine() != null) {
                managerResponds = false;
            }
        } catch (IOException e) {
            // The next connection finds that ssh has exited.
        }
    }

    /** Since ssh accepts every connection, a request to a stopped manager would seem to have lost its response. */
    private void probe() throws UnreachableException {
        try {
            var _ = HttpConnection.exchange(HttpTarget.unix(localSocket()), HttpConnection.Request.get("/"),
                    PROBE_TIMEOUT);
            managerResponds = true;
        } catch (IOException e) {
            throw failure("no manager responds at " + address.socket() + ": check that one runs there, and that sshd"
                    + " allows forwarding (AllowTcpForwarding, AllowStreamLocalForwarding). Tailscale SSH does not: use a"
                    + " client certificate instead (see 'mure help security')");
        }
    }

    private UnreachableException failure(String reason) {
        problem = reason;
        return new UnreachableException(reason);
    }

    Path localSocket() {
        return Objects.requireNonNull(localSocket, "the tunnel is open");
    }

    /** Returns why the last attempt failed, with advice; empty if it did not. */
    String problem() {
        return problem;
    }

    /** Returns how long the first login took, in which a user may have typed a password. */
    long firstLoginNanos() {
        return firstLoginNanos;
    }

    @Override
    public String toString() {
        return address.text();
    }
}
