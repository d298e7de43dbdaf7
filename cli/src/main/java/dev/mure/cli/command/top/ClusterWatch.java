package dev.mure.cli.command.top;

import dev.mure.cli.connect.Code;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ControlException;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.WatchClusterResponse;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Streams successive states of the cluster from any available manager. Not thread-safe. */
final class ClusterWatch implements AutoCloseable {

    /** Managers send a message at least every 2 s. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(6);
    /** A manager without a leader for this many messages may be partitioned from managers that have one. */
    private static final int MAX_STALE_MESSAGES = 3;

    private final ControlClient client;
    private @Nullable MessageStream<WatchClusterResponse> stream;
    private WatchedCluster cluster = WatchedCluster.EMPTY;
    private int attempts;
    private int staleMessages;

    ClusterWatch(ControlClient client) {
        this.client = client;
    }

    /** Returns the first state, or fails the command if no manager provides it. */
    WatchedCluster first() {
        // A regular call waits and prints advice as in every other command if no manager is reachable.
        var _ = client.call(GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build(),
                GetClusterResponse.getDefaultInstance());
        while (true) {
            try {
                return next();
            } catch (IOException e) {
                if (attempts >= client.managerCount()) {
                    throw e.getCause() instanceof CommandException failure
                            ? failure
                            : new CommandException(ExitCode.UNREACHABLE,
                                    "cannot reach a manager at " + client.addresses() + ": " + e.getMessage());
                }
            }
        }
    }

    /**
     * Waits for the next state.
     *
     * @throws IOException if the manager is lost; the next call tries another. The cause is a {@link CommandException}
     *     if the manager reported a reason
     * @throws ControlException if trying another manager cannot help
     */
    WatchedCluster next() throws IOException {
        if (staleMessages >= MAX_STALE_MESSAGES && client.managerCount() > 1) {
            failOver();
        }
        try {
            return read();
        } catch (IOException e) {
            failOver();
            throw e;
        } catch (ControlException e) {
            failOver();
            if (e.code() != Code.UNIMPLEMENTED) {
                throw e;
            }
            throw new IOException(e.getMessage(), new CommandException(ExitCode.FAILURE,
                    "top: requires a newer manager version; use 'mure service ls' and 'mure explain' instead"));
        }
    }

    private WatchedCluster read() throws IOException {
        if (stream == null) {
            stream = client.streams().watchCluster(attempts);
        }
        WatchedCluster next = cluster;
        WatchClusterResponse update;
        do {
            update = stream.next(IDLE_TIMEOUT);
            if (update == null) {
                throw new EOFException("the manager ended the stream");
            }
            next = next.apply(update);
        } while (update.getMore());
        cluster = next;
        attempts = 0;
        staleMessages = update.getStale() ? staleMessages + 1 : 0;
        return next;
    }

    /** Switches to the next manager. Attempts are counted from the last manager that opened a stream. */
    private void failOver() {
        close();
        staleMessages = 0;
        attempts++;
    }

    @Override
    public void close() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
