package dev.mure.cli.connect;

import dev.mure.node.UnresponsiveManager;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/** What to do when nobody answers. */
final class ConnectionAdvice {

    private static final String FIRST_CLUSTER = "start one with 'mure manager --init' or name another with --host";

    private ConnectionAdvice() {}

    /** @param asked the first of the addresses */
    static String whereNobodyAnswers(Endpoint asked, UnresponsiveManager here) {
        if (!(asked instanceof Endpoint.UnixSocket(Path socket))) {
            return FIRST_CLUSTER;
        }
        Optional<String> user = LocalManager.otherUser();
        if (user.isPresent()) {
            return "a manager runs here as the user " + user.get() + ": run this command as that user, or have"
                    + " the manager started with --socket PATH --socket-group GROUP and name its socket with --host";
        }
        Path directory = Objects.requireNonNull(socket.toAbsolutePath().getParent(), "a socket is in a directory");
        return here.diagnose(directory)
                .or(here::diagnoseService)
                .orElseGet(() -> here.isServiceEnabled() || Files.exists(directory.resolve("certificates"))
                        ? "this machine belongs to a cluster already: name one of its managers with --host"
                        : FIRST_CLUSTER);
    }
}
