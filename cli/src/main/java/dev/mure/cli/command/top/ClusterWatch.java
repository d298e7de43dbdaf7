package dev.mure.cli.command.top;

import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.process.CommandException;
import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.RpcException;
import dev.mure.client.transport.StreamMonitor;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import java.io.EOFException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Streams successive states of the cluster from any available manager. Not thread-safe. */
final class ClusterWatch implements AutoCloseable {

    static final ClusterSnapshot EMPTY = ClusterSnapshot.empty(NaturalOrder::compare);

    private final ControlClient client;
    private Retries<Endpoint> retries;
    private @Nullable MessageStream<WatchClusterResponse> stream;
    private ClusterSnapshot cluster = EMPTY;

    ClusterWatch(ControlClient client) {
        this.client = client;
        this.retries = client.newRetries(ControlClient.DEFAULT_BUDGET);
    }

    /** Returns the first state, or fails the command if no manager provides it. */
    ClusterSnapshot first() {
        // A regular call waits and prints advice as in every other command if no manager is reachable.
        var _ = client.call(GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build(),
                GetClusterResponse.getDefaultInstance());
        // Start at the manager that has just responded.
        retries = client.newRetries(ControlClient.DEFAULT_BUDGET);
        while (true) {
            try {
                return read();
            } catch (IOException e) {
                if (!retries.shouldRetry(FailureKind.of(e))) {
                    throw e instanceof RpcException error
                            ? new ControlApiException(error)
                            : client.unreachable(String.valueOf(e.getMessage()));
                }
            }
        }
    }

    /**
     * Waits for the next state.
     *
     * @throws IOException if the manager is lost; the next call tries another. The cause is a {@link CommandException}
     *     if the manager reported a reason
     * @throws ControlApiException if trying another manager cannot help
     */
    ClusterSnapshot next() throws IOException {
        try {
            return read();
        } catch (IOException e) {
            retries.restartAtNextManager();
            throw e instanceof RpcException error ? new IOException(new ControlApiException(error)) : e;
        }
    }

    private ClusterSnapshot read() throws IOException {
        try {
            return readUpdates();
        } catch (IOException | ControlApiException e) {
            close();
            throw e;
        }
    }

    private ClusterSnapshot readUpdates() throws IOException {
        if (stream == null) {
            stream = client.streams().open(WatchClusterRequest.getDefaultInstance(),
                    WatchClusterResponse.getDefaultInstance(), retries);
        }
        ClusterSnapshot next = cluster;
        WatchClusterResponse update;
        do {
            update = stream.next(StreamMonitor.WATCH_IDLE_TIMEOUT);
            if (update == null) {
                throw new EOFException("the manager ended the stream");
            }
            next = next.apply(update);
        } while (update.getMore());
        cluster = next;
        return next;
    }

    @Override
    public void close() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
