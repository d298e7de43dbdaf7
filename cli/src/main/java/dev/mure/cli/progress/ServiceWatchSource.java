package dev.mure.cli.progress;

import dev.mure.cli.connect.Code;
import dev.mure.cli.connect.ConnectFailure;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ControlException;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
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
    /** A stream that is idle for longer than this is reopened. A new stream sends its first message immediately. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);
    /** Maximum time to retry while managers are reachable but have no leader. */
    private static final Duration NO_LEADER_TIMEOUT = Duration.ofSeconds(60);
    /** Maximum time to retry while no manager accepts connections; allows for a manager restart. */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);
    private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(1);

    private final ControlClient client;
    private final String service;
    private final TimeSource time;
    private final BlockingQueue<Event> events = new ArrayBlockingQueue<>(16);
    private final Thread reader;
    private volatile @Nullable MessageStream<ServiceProgress> currentStream;
    private volatile boolean closed;
    private long minIndex;

    /**
     * Starts watching.
     *
     * @param service the service id
     * @param minIndex the state index of the write whose effect is watched
     */
    public ServiceWatchSource(ControlClient client, String service, long minIndex, TimeSource time) {
        this.client = client;
        this.service = service;
        this.minIndex = minIndex;
        this.time = time;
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
        int attempts = 0;
        int unreachable = 0;
        long disconnectedSince = time.nanoTime();
        while (!closed) {
            try {
                Event terminalEvent = readStream(attempts);
                if (terminalEvent != null) {
                    events.put(terminalEvent);
                    return;
                }
            } catch (BrokenStreamException e) {
                if (e.hadMessages) {
                    attempts = 0;
                    disconnectedSince = time.nanoTime();
                }
                attempts++;
                unreachable = e.unreachable ? unreachable + 1 : 0;
                Duration timeout = unreachable < client.managerCount() ? NO_LEADER_TIMEOUT : UNREACHABLE_TIMEOUT;
                try {
                    if (time.nanoTime() - disconnectedSince > timeout.toNanos()) {
                        events.put(new Failed(client.lostContact(String.valueOf(e.getMessage()))));
                        return;
                    }
                    time.sleep(
                            Duration.ofMillis(Math.min(RETRY_DELAY.toMillis() * attempts, MAX_RETRY_DELAY.toMillis())));
                } catch (InterruptedException interrupted) {
                    return;
                }
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Reads one stream. Returns the terminal event, or null if the caller should open another stream. */
    private @Nullable Event readStream(int attempts) throws BrokenStreamException, InterruptedException {
        boolean hadMessages = false;
        WatchServiceRequest request =
                WatchServiceRequest.newBuilder().setService(service).setMinIndex(minIndex).build();
        try (MessageStream<ServiceProgress> stream = client.streams().watchService(request, attempts)) {
            currentStream = stream;
            while (true) {
                ServiceProgress progress = stream.next(IDLE_TIMEOUT);
                if (progress == null) {
                    // A clean end: either the service was removed or this manager is shutting down. The retry reveals
                    // which.
                    throw new BrokenStreamException("the stream ended", hadMessages, false);
                }
                hadMessages = true;
                minIndex = Math.max(minIndex, progress.getIndex());
                events.put(new Changed(progress));
            }
        } catch (IOException e) {
            throw new BrokenStreamException(String.valueOf(e.getMessage()), hadMessages, e instanceof ConnectFailure);
        } catch (ControlException e) {
            return e.code() == Code.NOT_FOUND ? new Removed() : new Failed(e);
        } finally {
            currentStream = null;
        }
    }

    private static final class BrokenStreamException extends Exception {
        private final boolean hadMessages;
        private final boolean unreachable;

        BrokenStreamException(String message, boolean hadMessages, boolean unreachable) {
            super(message, null, false, false);
            this.hadMessages = hadMessages;
            this.unreachable = unreachable;
        }
    }
}
