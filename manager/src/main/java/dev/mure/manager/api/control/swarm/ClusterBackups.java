package dev.mure.manager.api.control.swarm;

import com.google.protobuf.ByteString;
import dev.mure.features.MureVersion;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.replication.backup.BackupContent;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackUpClusterResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Streams the whole state to clients that request a backup. The state is immutable, so a backup is consistent despite
 * concurrent writes. The stream follows the client's backpressure, so at most a chunk of the state is in memory twice.
 */
public final class ClusterBackups {

    /** Limited because each backup retains its own version of the state. */
    public static final int MOST_AT_ONCE = 4;

    private static final int PART_BYTES = 1 << 16;
    /** A backup is aborted if the client reads nothing for this long. */
    private static final Duration SLOWEST_PART = Duration.ofSeconds(30);

    private final ClusterReads reads;
    private final InstantSource clock;
    private final Semaphore places = new Semaphore(MOST_AT_ONCE);

    ClusterBackups(ClusterReads reads, InstantSource clock) {
        this.reads = reads;
        this.clock = clock;
    }

    /** Starts a backup on a new thread, and returns immediately. */
    void open(ServerCallStreamObserver<BackUpClusterResponse> out) {
        if (!places.tryAcquire()) {
            out.onError(Status.RESOURCE_EXHAUSTED.withDescription("this manager gives " + MOST_AT_ONCE
                    + " backups at the moment: try again when one is done, or at another manager")
                    .asRuntimeException());
            return;
        }
        Parts parts = new Parts(out);
        // Both handlers only wake the sender: the calling thread delivers the call's events, so it must not block.
        out.setOnReadyHandler(parts::wake);
        out.setOnCancelHandler(parts::wake);
        Duration timeout = LeaderForwarding.timeLeft();
        StreamThread.start("backup", () -> {
            try {
                send(parts, timeout);
            } finally {
                places.release();
            }
        });
    }

    private void send(Parts parts, Duration timeout) {
        try {
            ClusterState state = reads.linearizable(timeout);
            parts.send(BackUpClusterResponse.newBuilder()
                    .setHeader(BackupContent.header(state, clock.instant(), MureVersion.OWN))
                    .build());
            BackupContent.write(state, parts);
            parts.flush();
            parts.out.onCompleted();
        } catch (StatusException e) {
            parts.fail(e);
        } catch (IOException e) {
            parts.fail(Status.CANCELLED.withDescription(e.getMessage()).asException());
        } catch (InterruptedException e) {
            parts.fail(Statuses.interrupted());
        }
    }

    /** Splits the content into messages. Not thread-safe, except for {@link #wake}. */
    private static final class Parts extends OutputStream {

        private final ServerCallStreamObserver<BackUpClusterResponse> out;
        private final Semaphore wakes = new Semaphore(0);
        private final byte[] part = new byte[PART_BYTES];
        private int filled;

        Parts(ServerCallStreamObserver<BackUpClusterResponse> out) {
            this.out = out;
        }

        void wake() {
            wakes.release();
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[]{(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int from = offset;
            while (from < offset + length) {
                if (filled == part.length) {
                    flush();
                }
                int count = Math.min(offset + length - from, part.length - filled);
                System.arraycopy(bytes, from, part, filled, count);
                filled += count;
                from += count;
            }
        }

        /** Sends the buffered bytes. */
        @Override
        public void flush() throws IOException {
            if (filled > 0) {
                send(BackUpClusterResponse.newBuilder().setContent(ByteString.copyFrom(part, 0, filled)).build());
                filled = 0;
            }
        }

        void send(BackUpClusterResponse message) throws IOException {
            try {
                while (!out.isReady()) {
                    if (out.isCancelled()) {
                        throw new IOException("the client has gone");
                    }
                    if (!wakes.tryAcquire(SLOWEST_PART.toNanos(), TimeUnit.NANOSECONDS)) {
                        throw new IOException("the client took nothing for " + SLOWEST_PART.toSeconds() + " s");
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("this manager is stopping", e);
            }
            out.onNext(message);
        }

        void fail(Exception e) {
            if (!out.isCancelled()) {
                out.onError(e);
            }
        }
    }
}
