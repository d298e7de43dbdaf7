package dev.mure.cli.connect;

import dev.mure.node.UnresponsiveManager;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Suggests what to do when no manager is reachable. */
final class ConnectionAdvice {

    private ConnectionAdvice() {}

    /** @param failure the reason why the last connection could not be established */
    static String forUnreachable(List<Endpoint> endpoints, IOException failure, UnresponsiveManager local) {
        if (endpoints.size() > 1) {
            return "check that the managers are running, and that this machine can reach them";
        }
        boolean timedOut = failure.getCause() instanceof SocketTimeoutException;
        return switch (endpoints.getFirst()) {
            case Endpoint.UnixSocket(Path socket) -> timedOut
                    ? "the manager accepts no connections: check this machine's load, then retry"
                    : forSocket(socket, local);
            case Endpoint.Tcp _ -> "check that the tunnel to the manager is open";
            case Endpoint.Ssh _ -> "check the connection to that machine";
            case Endpoint.Tls remote -> timedOut
                    ? "check that its machine is up and not overloaded, and that firewalls allow TCP port "
                            + remote.port()
                    : "check the address, and that the manager there is running with --http-port";
        };
    }

    /** Returns why one of the tunnels failed, which includes its own advice. */
    static Optional<String> findSshProblem(List<Endpoint> endpoints) {
        for (Endpoint endpoint : endpoints) {
            if (endpoint instanceof Endpoint.Ssh(SshTunnel tunnel) && !tunnel.problem().isEmpty()) {
                return Optional.of("none responds; at " + tunnel + ", " + tunnel.problem());
            }
        }
        return Optional.empty();
    }

    /** Suggests a new cluster only if there is no sign of an existing one. */
    private static String forSocket(Path socket, UnresponsiveManager local) {
        Optional<String> user = LocalManager.otherUser();
        if (user.isPresent()) {
            return "a local manager runs as user " + user.get() + ": run this command as that user, or start"
                    + " the manager with --socket PATH --socket-group GROUP and pass that socket to --host";
        }
        Path directory = Objects.requireNonNull(socket.toAbsolutePath().getParent(), "a socket is in a directory");
        Optional<String> diagnosis = local.diagnose(directory).or(local::diagnoseService);
        if (diagnosis.isPresent()) {
            return diagnosis.get();
        }
        if (local.isServiceEnabled() || Files.exists(directory.resolve("certificates"))) {
            return "this host already belongs to a cluster: pass one of its managers to --host";
        }
        // Unlike exists(), this also holds if the user may not look.
        if (!Files.notExists(socket)) {
            return "check that the manager or tunnel behind this socket is running, and that this user may open it";
        }
        String command = local.isInstalled() ? "mure swarm init" : "mure manager --init";
        return "start one with '" + command + "' or name another with --host";
    }
}
