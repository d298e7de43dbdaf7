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
    public static final int MAX_CONCURRENT = 4;

    private static final int CHUNK_BYTES = 1 << 16;
    /** A backup is aborted if the client reads nothing for this long. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterReads reads;
    private final InstantSource clock;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT);

    ClusterBackups(ClusterReads reads, InstantSource clock) {
        this.reads = reads;
        this.clock = clock;
    }

    /** Starts a backup on a new thread, and returns immediately. */
    void open(ServerCallStreamObserver<BackUpClusterResponse> out) {
        if (!permits.tryAcquire()) {
            out.onError(Status.RESOURCE_EXHAUSTED.withDescription("this manager is already serving " + MAX_CONCURRENT
                    + " backups: try again when one is done, or use another manager")
                    .asRuntimeException());
            return;
        }
        ChunkedOutput chunks = new ChunkedOutput(out);
        // Both handlers only wake the sender: the calling thread delivers the call's events, so it must not block.
        out.setOnReadyHandler(chunks::wake);
        out.setOnCancelHandler(chunks::wake);
        Duration timeout = LeaderForwarding.timeLeft();
        StreamThread.start("backup", () -> {
            try {
                send(chunks, timeout);
            } finally {
                permits.release();
            }
        });
    }

    private void send(ChunkedOutput chunks, Duration timeout) {
        try {
            ClusterState state = reads.linearizable(timeout);
            chunks.send(BackUpClusterResponse.newBuilder()
                    .setHeader(BackupContent.header(state, clock.instant(), MureVersion.CURRENT))
                    .build());
            BackupContent.write(state, chunks);
            chunks.flush();
            chunks.out.onCompleted();
        } catch (StatusException e) {
            chunks.fail(e);
        } catch (IOException e) {
            chunks.fail(Status.CANCELLED.withDescription(e.getMessage()).asException());
        } catch (InterruptedException e) {
            chunks.fail(Statuses.interrupted());
        }
    }

    /** Splits the content into messages. Not thread-safe, except for {@link #wake}. */
    private static final class ChunkedOutput extends OutputStream {

        private final ServerCallStreamObserver<BackUpClusterResponse> out;
        private final Semaphore wakeUps = new Semaphore(0);
        private final byte[] buffer = new byte[CHUNK_BYTES];
        private int filled;

        ChunkedOutput(ServerCallStreamObserver<BackUpClusterResponse> out) {
            this.out = out;
        }

        void wake() {
            wakeUps.release();
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[]{(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int from = offset;
            while (from < offset + length) {
                if (filled == buffer.length) {
                    flush();
                }
                int count = Math.min(offset + length - from, buffer.length - filled);
                System.arraycopy(bytes, from, buffer, filled, count);
                filled += count;
                from += count;
            }
        }

        /** Sends the buffered bytes. */
        @Override
        public void flush() throws IOException {
            if (filled > 0) {
                send(BackUpClusterResponse.newBuilder().setContent(ByteString.copyFrom(buffer, 0, filled)).build());
                filled = 0;
            }
        }

        void send(BackUpClusterResponse message) throws IOException {
            try {
                while (!out.isReady()) {
                    if (out.isCancelled()) {
                        throw new IOException("the client disconnected");
                    }
                    if (!wakeUps.tryAcquire(STALL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                        throw new IOException("the client read nothing for " + STALL_TIMEOUT.toSeconds() + " s");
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
