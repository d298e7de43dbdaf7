package dev.mure.it.security;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;

/** A real sshd, and an {@code ssh} command that knows it as the host {@code manager}. */
public final class SshServer implements AutoCloseable {

    private static final Path SSHD = Path.of("/usr/sbin/sshd");

    private final int port = FreePorts.next();
    private final Path directory;
    private final Network.Host host;
    private final Process sshd;

    /** Starts a server on loopback. */
    public SshServer(Path directory) throws IOException {
        this(directory, new Network.Host("127.0.0.1", List.of()));
    }

    public SshServer(Path directory, Network.Host host) throws IOException {
        this.host = host;
        this.directory = directory;
        // An ordinary user's PATH lacks its directory.
        Path program = Files.isExecutable(SSHD) ? SSHD : ThirdPartyTools.packaged("sshd");
        for (String key : List.of("host", "user", "other")) {
            SystemCommand.run(List.of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file(key).toString()));
        }
        trustHostKey("host");
        Files.writeString(file("config"), """
                Host manager
                  HostName %3$s
                  Port %1$d
                  IdentityFile %2$s/user
                  IdentitiesOnly yes
                  UserKnownHostsFile %2$s/known_hosts
                  BatchMode yes
                  RemoteCommand tmux attach
                  RequestTTY force
                """.formatted(port, directory, host.address()));
        // ssh finds its configuration by the user database, not by HOME.
        Files.writeString(file("ssh"),
                "#!/bin/sh\nexec " + ThirdPartyTools.packaged("ssh") + " -F " + file("config") + " \"$@\"\n");
        Files.setPosixFilePermissions(file("ssh"), PosixFilePermissions.fromString("rwx------"));
        if (System.getProperty("user.name").equals("root")) {
            Files.createDirectories(Path.of("/run/sshd"));
        }
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of(program.toString(), "-De", "-f", "/dev/null", "-h", file("host").toString(),
                "-oListenAddress=" + host.address() + ":" + port, "-oAuthorizedKeysFile=" + file("user.pub"),
                // The shell must not read the user's own start-up files.
                "-oStrictModes=no", "-oSetEnv=HOME=" + directory,
                "-oPidFile=none", "-oUsePAM=yes", "-oPasswordAuthentication=no", "-oKbdInteractiveAuthentication=no"));
        sshd = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(file("log").toFile()).start();
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> countInLog("Server listening") == 1);
    }

    public static String address(ManagerNode manager) {
        return "ssh://manager" + manager.socket();
    }

    /** Returns the CLI with this server's {@code ssh} first on its path. */
    public MureCli addTo(MureCli cli) {
        return cli.with("PATH", directory + ":" + System.getenv("PATH"));
    }

    /** Returns the path of the {@code ssh} command. */
    public Path client() {
        return file("ssh");
    }

    public long pid() {
        return sshd.pid();
    }

    /** Returns the processes that serve open connections. */
    public List<ProcessHandle> sessions() {
        return sshd.descendants().toList();
    }

    public long logins() throws IOException {
        return countInLog("Accepted publickey");
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    void trustHostKey(String key) throws IOException {
        Files.writeString(file("known_hosts"),
                "[" + host.address() + "]:" + port + " " + Files.readString(file(key + ".pub")));
    }

    private long countInLog(String text) throws IOException {
        return Files.readAllLines(file("log")).stream().filter(line -> line.startsWith(text)).count();
    }

    /** Ends all connections, and refuses new ones. */
    public void stop() {
        List<ProcessHandle> open = sessions();
        sshd.destroyForcibly().onExit().join();
        open.forEach(ProcessHandle::destroyForcibly);
    }

    @Override
    public void close() {
        stop();
    }
}
