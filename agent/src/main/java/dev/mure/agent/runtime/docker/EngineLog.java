package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.BatchQueue;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongPredicate;

/** Requests the last chunks of a container's log from the engine, and sends the resulting lines to a sink in batches. */
final class EngineLog {

    /** The window that covers any log. */
    static final long WHOLE = 1_000_000_000;
    static final String FOLLOW = "&follow=1";

    private static final int BATCH_BYTES = 16 << 10;
    private static final Duration FOLLOW_INTERVAL = Duration.ofMillis(15);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);
    /** An engine that hangs must not hold back the logs of other tasks forever. */
    private static final int MAX_PROGRESS_REPORTS = 60;

    /** Joins chunks into lines. */
    @FunctionalInterface
    interface LineAssembler {
        Optional<LogLine> next(LogLine chunk);
    }

    private final EngineConnection engine;
    private final String containerId;
    private final LogSink sink;
    private int progressReportsLeft;

    /** @param reportsProgress true to send empty batches while no line is found, as only a search may */
    EngineLog(EngineConnection engine, String containerId, LogSink sink, boolean reportsProgress) {
        this.engine = engine;
        this.containerId = containerId;
        this.sink = sink;
        progressReportsLeft = reportsProgress ? MAX_PROGRESS_REPORTS : 0;
    }

    /** Returns the first chunk of a request, without reading the others. */
    Optional<LogLine> firstChunk(long window, String options)
            throws ContainerRuntimeException, IOException, InterruptedException {
        List<LogLine> chunks = new ArrayList<>();
        long _ = stream(window, options, chunk -> {
            chunks.add(chunk);
            return Optional.empty();
        }, _ -> false);
        return chunks.stream().findFirst();
    }

    /**
     * Performs a request, and returns the number of chunks.
     *
     * @param window the number of trailing chunks to request
     * @param shouldContinue is given the number of chunks so far
     */
    long stream(long window, String options, LineAssembler lines, LongPredicate shouldContinue)
            throws ContainerRuntimeException, IOException, InterruptedException {
        String path = "/containers/" + containerId + "/logs?stdout=1&stderr=1&timestamps=1&details=1&tail="
                + (window < WHOLE ? window : "all") + options;
        try {
            StreamResult result = engine.stream("logs " + containerId, Method.GET, path,
                    response -> forward(response.getBody(), options.equals(FOLLOW), lines, shouldContinue));
            if (result.sinkError.isPresent()) {
                throw result.sinkError.get();
            }
            return result.chunks;
        } catch (EngineApiException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.reason(), e);
        }
    }

    /** @param sinkError is not thrown, because the connection would take it for a failure of the engine */
    private record StreamResult(long chunks, Optional<IOException> sinkError) {}

    /** Reads on a second thread, because the response does not reveal whether the next read would block. */
    private StreamResult forward(InputStream body, boolean follow, LineAssembler lines, LongPredicate shouldContinue)
            throws IOException {
        BatchQueue<LogLine> queue = new BatchQueue<>(BATCH_BYTES, follow ? FOLLOW_INTERVAL : PROGRESS_INTERVAL);
        try (ExecutorService reader =
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("engine-log").factory())) {
            Future<Long> chunks = reader.submit(() -> read(new LogChunkReader(body), lines, shouldContinue, queue));
            try {
                send(queue, follow);
                return new StreamResult(chunks.get(), Optional.empty());
            } catch (IOException e) {
                return new StreamResult(0, Optional.of(e));
            } catch (ExecutionException e) {
                throw new IOException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            } finally {
                reader.shutdownNow();
            }
        }
    }

    private static long read(LogChunkReader chunks, LineAssembler lines, LongPredicate shouldContinue,
            BatchQueue<LogLine> queue) throws IOException, InterruptedException {
        try {
            long consumed = 0;
            for (Optional<LogLine> chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                Optional<LogLine> line = lines.next(chunk.get());
                if (line.isPresent() && !queue.add(line.get(), line.get().getSerializedSize())) {
                    queue.awaitCapacity();
                }
                if (!shouldContinue.test(++consumed)) {
                    break;
                }
            }
            return consumed;
        } finally {
            queue.close();
        }
    }

    private void send(BatchQueue<LogLine> queue, boolean follow) throws IOException, InterruptedException {
        while (!follow && progressReportsLeft > 0 && !queue.await(PROGRESS_INTERVAL)) {
            progressReportsLeft--;
            sink.accept(LogLines.getDefaultInstance());
        }
        for (Optional<List<LogLine>> batch = queue.take(); batch.isPresent(); batch = queue.take()) {
            sink.accept(LogLines.newBuilder().addAllLines(batch.get()).build());
        }
    }
}
