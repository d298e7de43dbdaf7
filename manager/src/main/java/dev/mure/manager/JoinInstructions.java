package dev.mure.manager;

import dev.mure.manager.api.control.trust.EncryptionKeys;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerSocket;
import dev.mure.trust.JoinToken;
import dev.mure.trust.RootCertificate;
import dev.mure.v1.ClusterTrust;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;

/**
 * The instructions for joining a new cluster, which its first manager prints. Tokens are shown only on a terminal,
 * because other output ends up in logs that other users can read.
 *
 * @param address the HOST:PORT at which other nodes reach the manager
 * @param loopbackOnly true if the manager is unreachable from other hosts
 * @param cliCommand the {@code mure} invocation that connects to this manager
 */
record JoinInstructions(String address, boolean loopbackOnly, String cliCommand, String nodeId) {

    /** The socket path of the packaged service. */
    private static final Path SERVICE_SOCKET = Path.of("/run/mure/mure.sock");

    static JoinInstructions of(ManagerOptions options, String nodeId) {
        List<Path> defaultSockets =
                List.of(DataDirectory.defaultPath().resolve(ManagerSocket.NAME).toAbsolutePath(), SERVICE_SOCKET);
        Path socket = options.socketPath();
        return new JoinInstructions(options.grpcAddress(), options.isOnLoopback(),
                defaultSockets.contains(socket) ? "mure" : "mure --host unix://" + socket, nodeId);
    }

    void print(StateFeed feed, PrintStream out) {
        boolean terminal = Optional.ofNullable(System.console()).filter(console -> console.isTerminal()).isPresent();
        Optional<ClusterTrust> trust = feed.current().cluster().map(cluster -> cluster.getTrust());
        out.print(joinText(terminal ? trust : Optional.empty()));
        EncryptionKeys.unlockKeyOf(feed.current())
                .ifPresent(key -> out.print(unlockText(terminal ? Optional.of(key) : Optional.empty())));
        out.flush();
    }

    /** Returns the unlock instructions, including the key if it may be shown. */
    String unlockText(Optional<UnlockKey> key) {
        return key.isPresent()
                ? """
                        To unlock a swarm manager after it restarts, run the `mure swarm unlock`
                        command and provide the following key:

                            %s

                        Remember to store this key in a password manager, since without it you
                        will not be able to restart the manager.

                        """.formatted(key.get().format())
                : """
                        To unlock a swarm manager after it restarts, run the `mure swarm unlock`
                        command and provide the key that `%s swarm unlock-key` prints now.

                        """.formatted(cliCommand);
    }

    /** Returns the join instructions, including the tokens if they may be shown. */
    String joinText(Optional<ClusterTrust> trust) {
        String headline = "Swarm initialized: current node (%s) is now a manager.\n\n".formatted(nodeId);
        String loopbackNote = loopbackOnly
                ? "It listens on loopback, so only processes on this machine can join.\n\n"
                : "";
        return headline + loopbackNote + trust.map(this::joinCommands).orElseGet(() -> """
                To add a worker to this swarm, run '%1$s swarm join-token worker' here,
                then run the command it prints on the other machine. For a manager: '%1$s swarm join-token manager'.

                """.formatted(cliCommand));
    }

    private String joinCommands(ClusterTrust trust) {
        return """
                To add a worker to this swarm, run the following command:

                    mure agent --runtime docker --join %s --token %s

                To add a manager to this swarm, run the following command:

                    mure manager --join %s --token %s

                """.formatted(address, token(trust, trust.getWorkerSecret()), address,
                token(trust, trust.getManagerSecret()));
    }

    private static String token(ClusterTrust trust, String secret) {
        try {
            return JoinToken.of(RootCertificate.parse(trust.getRootCertificate().toByteArray()), secret).text();
        } catch (CertificateException e) {
            throw new IllegalStateException("can't read the cluster's root certificate", e);
        }
    }
}
