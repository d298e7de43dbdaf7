package dev.mure.manager.lifecycle.unlock;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.manager.api.grpc.LockedControl;
import dev.mure.manager.api.http.ConnectBridge;
import dev.mure.manager.api.http.DockerApiHandler;
import dev.mure.manager.api.http.HealthHandler;
import dev.mure.manager.api.http.HttpApiServer;
import dev.mure.manager.api.http.InProcessChannel;
import dev.mure.manager.lifecycle.start.ReadyNotifier;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.encryption.WrongUnlockKeyException;
import dev.mure.manager.state.limits.HttpTimeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the Unix socket of a locked manager until it is unlocked. The manager takes no part in its cluster meanwhile
 * and cannot check certificates for revocation, so it accepts no network connections.
 */
final class UnlockServer {

    private static final Logger log = LoggerFactory.getLogger(UnlockServer.class);

    /** Time for the response to the unlock request to be sent. */
    private static final Duration LAST_ANSWER = Duration.ofSeconds(1);

    private final KeyFile file;
    private final String clusterId;
    private final CompletableFuture<DataKeys> opened = new CompletableFuture<>();
    private final InProcessChannel calls;
    private final HttpApiServer door;

    UnlockServer(HttpApiServer.Socket socket, KeyFile file, String clusterId) throws IOException {
        this.file = file;
        this.clusterId = clusterId;
        calls = new InProcessChannel(List.of(LockedControl.of(this::open)));
        door = new HttpApiServer(socket, Optional.empty(), HttpTimeouts.USUAL,
                List.of(new ConnectBridge(calls, _ -> Caller.ON_THIS_MACHINE, HttpTimeouts.USUAL),
                        new DockerApiHandler(calls, _ -> Caller.ON_THIS_MACHINE, DockerApi.locked(), HttpTimeouts.USUAL),
                        new HealthHandler(() -> Optional.of(LockedControl.LOCKED))));
    }

    /** Blocks, without a timeout, until the unlock key is supplied. */
    DataKeys awaitKey() throws IOException, InterruptedException {
        Thread stop = Thread.ofPlatform().name("stop").unstarted(this::stop);
        Runtime.getRuntime().addShutdownHook(stop);
        door.start();
        ReadyNotifier.tell();
        log.warn("This manager is locked and waits for 'mure swarm unlock'");
        try {
            return opened.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("nobody fails it", e);
        } finally {
            boolean stopping = !Runtime.getRuntime().removeShutdownHook(stop);
            if (!stopping) {
                close();
            }
        }
    }

    private void open(UnlockKey key) throws WrongUnlockKeyException, IOException {
        DataKeys keys = file.unlock(clusterId, key);
        opened.complete(keys);
        log.info("This manager was unlocked");
    }

    private void close() throws InterruptedException {
        door.stop(LAST_ANSWER);
        calls.close();
    }

    /** The shutdown hook: exits with status 0, because the stop is planned. */
    private void stop() {
        try {
            close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(0);
    }
}
