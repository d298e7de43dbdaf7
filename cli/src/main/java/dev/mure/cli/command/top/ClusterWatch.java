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
    private static final Duration SILENCE = Duration.ofSeconds(6);
    /** A manager without a leader for this many messages may be partitioned from managers that have one. */
    private static final int MOST_STALE = 3;

    private final ControlClient client;
    private @Nullable MessageStream<WatchClusterResponse> stream;
    private ClusterPicture picture = ClusterPicture.NONE;
    private int tries;
    private int stale;

    ClusterWatch(ControlClient client) {
        this.client = client;
    }

    /** Returns the first state, or fails the command if no manager provides it. */
    ClusterPicture first() {
        // A regular call waits and prints advice as in every other command if no manager is reachable.
        var _ = client.call(GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build(),
                GetClusterResponse.getDefaultInstance());
        while (true) {
            try {
                return next();
            } catch (IOException e) {
                if (tries >= client.managerCount()) {
                    throw e.getCause() instanceof CommandException said
                            ? said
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
    ClusterPicture next() throws IOException {
        if (stale >= MOST_STALE && client.managerCount() > 1) {
            leave();
        }
        try {
            return read();
        } catch (IOException e) {
            leave();
            throw e;
        } catch (ControlException e) {
            leave();
            if (e.code() != Code.UNIMPLEMENTED) {
                throw e;
            }
            throw new IOException(e.getMessage(), new CommandException(ExitCode.FAILURE,
                    "top: needs a newer version on the managers; 'mure service ls' and 'mure explain' tell the same"));
        }
    }

    private ClusterPicture read() throws IOException {
        if (stream == null) {
            stream = client.streams().watchCluster(tries);
        }
        ClusterPicture next = picture;
        WatchClusterResponse news;
        do {
            news = stream.next(SILENCE);
            if (news == null) {
                throw new EOFException("the manager ended the stream");
            }
            next = next.with(news);
        } while (news.getMore());
        picture = next;
        tries = 0;
        stale = news.getStale() ? stale + 1 : 0;
        return next;
    }

    /** Switches to the next manager. Attempts are counted from the last manager that opened a stream. */
    private void leave() {
        close();
        stale = 0;
        tries++;
    }

    @Override
    public void close() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
