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

/** Pictures of the cluster, one after the other, from whichever manager gives any. One thread at a time. */
final class ClusterWatch implements AutoCloseable {

    /** Managers say something every 2 s. */
    private static final Duration SILENCE = Duration.ofSeconds(6);
    /** One that knows no leader for so many messages may be cut off from others that do. */
    private static final int MOST_STALE = 3;

    private final ControlClient client;
    private @Nullable MessageStream<WatchClusterResponse> stream;
    private ClusterPicture picture = ClusterPicture.NONE;
    private int tries;
    private int stale;

    ClusterWatch(ControlClient client) {
        this.client = client;
    }

    /** The first one, or the end of the command when no manager gives it. */
    ClusterPicture first() {
        // Waits and advises as every command does when nobody is there.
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
     * Waits for the next.
     *
     * @throws IOException when a manager is lost; the next call asks another. Its cause is a {@link CommandException} if the manager said why
     * @throws ControlException when it is no use to ask another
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

    /** For the next manager. Tries count from the last one that let a stream begin. */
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
