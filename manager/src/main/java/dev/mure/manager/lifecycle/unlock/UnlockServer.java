package dev.mure.manager.lifecycle.unlock;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget;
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
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

    private final KeyFile file;
    private final String clusterId;
    private final CompletableFuture<DataKeys> unlocked = new CompletableFuture<>();
    private final InProcessChannel inProcess;
    private final HttpApiServer server;

    UnlockServer(HttpApiServer.Socket socket, KeyFile file, String clusterId) throws IOException {
        this.file = file;
        this.clusterId = clusterId;
        inProcess = new InProcessChannel(List.of(LockedControl.of(this::unlock)));
        ResponseBudget budget = ResponseBudget.ofHeap();
        server = new HttpApiServer(socket, Optional.empty(), HttpTimeouts.DEFAULT,
                List.of(new ConnectBridge(inProcess, _ -> Caller.LOCAL_OPERATOR, budget, HttpTimeouts.DEFAULT),
                        new DockerApiHandler(inProcess, _ -> Caller.LOCAL_OPERATOR, DockerApi.locked(), budget,
                                HttpTimeouts.DEFAULT),
                        new HealthHandler(() -> Optional.of(LockedControl.LOCKED_MESSAGE))));
    }

    /** Blocks, without a timeout, until the unlock key is supplied. */
    DataKeys awaitKey() throws IOException, InterruptedException {
        Thread shutdownHook = Thread.ofPlatform().name("stop").unstarted(this::stop);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        server.start();
        ReadyNotifier.notifyReady();
        log.warn("This manager is locked and waits for 'mure swarm unlock'");
        try {
            return unlocked.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the unlock future never completes exceptionally", e);
        } finally {
            boolean stopping = !Runtime.getRuntime().removeShutdownHook(shutdownHook);
            if (!stopping) {
                close();
            }
        }
    }

    private void unlock(UnlockKey key) throws WrongUnlockKeyException, IOException {
        DataKeys keys = file.unlock(clusterId, key);
        unlocked.complete(keys);
        log.info("This manager was unlocked");
    }

    private void close() throws InterruptedException {
        server.stop(SHUTDOWN_GRACE);
        inProcess.close();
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
