package dev.mure.cli.connect;

import dev.mure.node.UnresponsiveManager;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/** Suggests what to do when no manager is reachable. */
final class ConnectionAdvice {

    private static final String CREATE_CLUSTER = "start one with 'mure manager --init' or name another with --host";

    private ConnectionAdvice() {}

    /** @param first the first of the addresses */
    static String forUnreachable(Endpoint first, UnresponsiveManager local) {
        if (!(first instanceof Endpoint.UnixSocket(Path socket))) {
            return CREATE_CLUSTER;
        }
        Optional<String> user = LocalManager.otherUser();
        if (user.isPresent()) {
            return "a local manager runs as user " + user.get() + ": run this command as that user, or start"
                    + " the manager with --socket PATH --socket-group GROUP and pass that socket to --host";
        }
        Path directory = Objects.requireNonNull(socket.toAbsolutePath().getParent(), "a socket is in a directory");
        return local.diagnose(directory)
                .or(local::diagnoseService)
                .orElseGet(() -> local.isServiceEnabled() || Files.exists(directory.resolve("certificates"))
                        ? "this host already belongs to a cluster: pass one of its managers to --host"
                        : CREATE_CLUSTER);
    }
}
