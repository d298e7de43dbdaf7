package dev.mure.agent;

import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.node.SuccessorState;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the listening sockets from an agent to its successor, so that a restart interrupts nothing. A process is first a
 * successor and may later be a predecessor. The one that is responsible for the sockets holds a lock.
 *
 * <ol>
 * <li>The predecessor offers its sockets, and keeps serving after its service has stopped.
 * <li>The successor binds the same addresses, and reports its {@link SuccessorState}.
 * <li>The predecessor closes its sockets and releases the lock. Only then does the successor acknowledge routes.
 * </ol>
 */
final class RestartHandover implements RouteListener {
    private static final Logger log = LoggerFactory.getLogger(RestartHandover.class);

    private static final String SERVING_LOCK = "agent-serving";
    /** The predecessor's process id, followed by a line for each socket. */
    private static final String OFFER_FILE = "offered-sockets";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** How long routes may go without updates while a manager could change them. */
    private static final Duration MAX_STALENESS = Duration.ofMinutes(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);
    /** A predecessor that takes longer to close its sockets hangs, and so do its share of the clients. */
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

    /** Determines the successor's progress. May block briefly. */
    @FunctionalInterface
    interface Progress {
        SuccessorState get() throws InterruptedException;
    }

    private final DataDirectory directory;
    private final Path stateDirectory;
    private final ListeningSockets sockets = new ListeningSockets();
    private final CompletableFuture<Void> takenOver = new CompletableFuture<>();
    private final Thread successor = Thread.ofVirtual().name("restart-handover").unstarted(this::awaitPredecessor);
    private volatile Progress progress = () -> SuccessorState.AWAITING_MANAGER;
    private volatile Optional<FileLock> servingLock = Optional.empty();
    private volatile boolean restarting;
    private Optional<ProcessHandle> predecessor = Optional.empty();
    private boolean offered;

    RestartHandover(DataDirectory directory, Path stateDirectory) {
        this.directory = directory;
        this.stateDirectory = stateDirectory;
    }

    ListeningSockets sockets() {
        return sockets;
    }

    // --- Successor

    /** Begins to relieve the predecessor, if there is one. Must precede the binding of any socket. */
    void start() throws IOException {
        if (tryTakeOver()) {
            return;
        }
        List<String> offer = Files.readAllLines(stateDirectory.resolve(OFFER_FILE));
        predecessor = ProcessHandle.of(Long.parseLong(offer.getFirst()));
        sockets.accept(Set.copyOf(offer));
        successor.start();
    }

    /** True while a predecessor serves. */
    boolean hasPredecessor() {
        return !takenOver.isDone();
    }

    /** Runs the action in the background, once no predecessor serves. */
    void afterTakeover(Runnable action) {
        var _ = takenOver.thenRunAsync(action, Thread::startVirtualThread);
    }

    void setProgress(Progress latest) {
        progress = latest;
    }

    /** The predecessor uses older routes until it has closed its sockets. */
    @Override
    public CompletableFuture<Void> applyRoutes(RouteTable routes) {
        return takenOver;
    }

    /** Waits briefly until this process alone accepts connections. */
    void awaitTakeover() throws InterruptedException {
        successor.join(STOP_TIMEOUT.toMillis());
    }

    private boolean tryTakeOver() throws IOException {
        servingLock = directory.lock(SERVING_LOCK);
        if (servingLock.isEmpty()) {
            return false;
        }
        sockets.stopSharing();
        takenOver.complete(null);
        try {
            SuccessorState.delete(stateDirectory);
        } catch (IOException e) {
            log.debug("Cannot delete the successor's state", e); // The disk may be read-only.
        }
        return true;
    }

    private void awaitPredecessor() {
        Optional<SuccessorState> reported = Optional.empty();
        Deadline killAt = Deadline.after(KILL_TIMEOUT);
        while (true) {
            try {
                Thread.sleep(POLL_INTERVAL);
                if (tryTakeOver()) {
                    log.info("The previous agent process has closed its ports");
                    return;
                }
                SuccessorState state = progress.get();
                if (!reported.equals(Optional.of(state))) {
                    state.write(stateDirectory);
                    reported = Optional.of(state);
                    killAt = Deadline.after(KILL_TIMEOUT);
                    log.info("Restart in progress: {}", state.describe());
                }
                if ((state == SuccessorState.LISTENING || state == SuccessorState.STOPPING) && killAt.isExpired()) {
                    log.warn("The previous agent process does not respond; killing it");
                    predecessor.ifPresent(ProcessHandle::destroyForcibly);
                }
            } catch (IOException e) {
                log.debug("Cannot reach the previous agent process; it gives way by itself", e);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    // --- Stopping

    /** Notes that the stop which is about to begin is part of a restart. */
    void markRestarting() {
        restarting = true;
    }

    /** Offers the sockets to the next agent. Returns false if this process must close them now. */
    boolean offer() throws InterruptedException {
        if (restarting && progress.get() == SuccessorState.LISTENING) {
            awaitTakeover();
        }
        // Without the kernel's list of locks, this process could not observe its successor.
        if (!restarting || servingLock.isEmpty() || !DataDirectory.isLocked(directory.path(), SuccessorState.LOCK)) {
            return false;
        }
        List<String> offer = new ArrayList<>(sockets.offer());
        if (!offer.isEmpty()) {
            offer.addFirst(Long.toString(ProcessHandle.current().pid()));
            try {
                Files.write(stateDirectory.resolve(OFFER_FILE), offer);
                offered = true;
            } catch (IOException e) {
                log.warn("Cannot offer the ports to the next agent; closing them: {}", e.toString());
            }
        }
        return offered;
    }

    boolean hasOffered() {
        return offered;
    }

    /** Ends the successor's part, once the agent has stopped. Unless it restarts, a predecessor closes its ports too. */
    void onAgentStopped() {
        try {
            if (!restarting) {
                progress = () -> SuccessorState.STOPPING;
                awaitTakeover();
            }
            successor.interrupt();
            awaitTakeover();
        } catch (InterruptedException e) {
            log.debug("Stopping without the previous agent process");
        }
    }

    void releaseUnlessOffered() throws IOException {
        if (!offered) {
            release();
        }
    }

    // --- Predecessor

    /**
     * Waits until this process should close the sockets that it has offered. Returns true if a successor listens.
     *
     * @param limit the longest wait, which is reached only while no manager responds
     */
    boolean awaitSuccessor(ServiceShell shell, Duration limit) throws InterruptedException {
        log.info("Serving DNS, domains and published ports until the next agent listens");
        Deadline end = Deadline.after(limit);
        Deadline stale = Deadline.after(MAX_STALENESS);
        while (!end.isExpired() && !stale.isExpired()) {
            Thread.sleep(POLL_INTERVAL);
            if (DataDirectory.isLocked(directory.path(), SuccessorState.LOCK)) {
                SuccessorState state = SuccessorState.read(stateDirectory).orElse(SuccessorState.AWAITING_ROUTES);
                if (state == SuccessorState.AWAITING_MANAGER) {
                    stale = Deadline.after(MAX_STALENESS);
                } else if (state != SuccessorState.AWAITING_ROUTES) {
                    return state == SuccessorState.LISTENING;
                }
            } else if (shell.isServiceStopped()) {
                return false;
            }
        }
        log.warn("Closing the ports before the next agent listens: it is not ready in time");
        return false;
    }

    /** Lets the successor take over, once the sockets are closed. */
    void release() throws IOException {
        if (servingLock.isPresent()) {
            servingLock.get().close();
            servingLock = Optional.empty();
        }
    }
}
