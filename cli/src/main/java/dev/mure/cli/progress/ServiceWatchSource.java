package dev.mure.cli.progress;

import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.outcome.OutcomeRule;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.StreamMonitor;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.WatchServiceRequest;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads progress updates from a manager's watch stream on a dedicated thread. When the stream breaks, reconnects to the
 * next manager and requests a state at least as new as the last one seen, so that the loss of a leader is transparent.
 */
public final class ServiceWatchSource implements ProgressSource {
    private final ControlClient client;
    private final String service;
    private final BlockingQueue<Event> events = new ArrayBlockingQueue<>(16);
    private final Thread reader;
    private volatile @Nullable MessageStream<ServiceProgress> currentStream;
    private volatile boolean closed;
    private long minIndex;
    private UpdateGoal goal;

    /**
     * Starts watching.
     *
     * @param service the service id
     * @param minIndex the state index of the write whose effect is watched
     */
    public ServiceWatchSource(ControlClient client, String service, long minIndex, UpdateGoal goal) {
        this.client = client;
        this.service = service;
        this.minIndex = minIndex;
        this.goal = goal;
        this.reader = new Thread(this::read, "mure-watch");
        reader.setDaemon(true);
        reader.start();
    }

    @Override
    public Event next(Duration timeout) {
        try {
            Event event = events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return event == null ? new TimedOut() : event;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Failed(new CommandException(ExitCode.INTERRUPTED, "interrupted"));
        }
    }

    @Override
    public void close() {
        closed = true;
        reader.interrupt();
        MessageStream<ServiceProgress> stream = currentStream;
        if (stream != null) {
            stream.close();
        }
    }

    private void read() {
        Retries<Endpoint> retries = client.newRetries(ControlClient.PROGRESS_BUDGET);
        try {
            while (!closed) {
                try {
                    events.put(readStream(retries));
                    return;
                } catch (IOException e) {
                    if (!retries.shouldRetry(FailureKind.of(e))) {
                        events.put(new Failed(client.lostContact(String.valueOf(e.getMessage()))));
                        return;
                    }
                }
            }
        } catch (InterruptedException e) {
            // The source was closed.
        }
    }

    /** Reads one stream and returns the terminal event. Throws if the caller should open another stream. */
    private Event readStream(Retries<Endpoint> retries) throws IOException, InterruptedException {
        WatchServiceRequest request =
                WatchServiceRequest.newBuilder().setService(service).setMinIndex(minIndex).setGoal(goal).build();
        try (MessageStream<ServiceProgress> stream =
                client.streams().open(request, ServiceProgress.getDefaultInstance(), retries)) {
            currentStream = stream;
            while (true) {
                ServiceProgress progress = stream.next(StreamMonitor.WATCH_IDLE_TIMEOUT);
                if (progress == null) {
                    // Either the service was removed or this manager is shutting down. The retry reveals which.
                    throw new EOFException("the stream ended");
                }
                retries.onMessage();
                minIndex = Math.max(minIndex, progress.getIndex());
                UpdateOutcome outcome = progress.getService().getOutcome();
                if (OutcomeRule.isFinal(outcome)) {
                    return new Changed(progress);
                }
                goal = outcome.getGoal();
                events.put(new Changed(progress));
            }
        } catch (ControlApiException e) {
            return e.code() == Code.NOT_FOUND ? new Removed() : new Failed(e);
        } finally {
            currentStream = null;
        }
    }
}
