package dev.mure.cli.command.top;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.Terminal;
import dev.mure.cli.process.TimeSource;
import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.v1.TerminalSize;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * The event loop of {@code mure top}. Key presses, resizes and cluster updates arrive from separate threads and are
 * handled one at a time on the command's thread.
 */
final class LiveTop {

    /** Maximum time between redraws, so that countdowns advance. */
    private static final Duration REDRAW_INTERVAL = Duration.ofSeconds(1);
    private static final Duration RECONNECT_DELAY = Duration.ofMillis(250);
    /** Time to wait for the rest of an escape sequence, to distinguish it from the Esc key. */
    private static final Duration ESCAPE_TIMEOUT = Duration.ofMillis(30);
    private static final int DEFAULT_ROWS = 24;

    private final BlockingQueue<Runnable> events = new ArrayBlockingQueue<>(256);
    private final ControlClient client;
    private final TimeSource time;
    private final FullScreen screen;
    private TopSnapshot snapshot;
    private ViewState view = ViewState.INITIAL;
    private TerminalSize size;
    private Optional<DetailPoller> poller = Optional.empty();
    private boolean quit;

    LiveTop(ControlClient client, TimeSource time, FullScreen screen, TerminalSize size, ClusterSnapshot first) {
        this.client = client;
        this.time = time;
        this.screen = screen;
        this.size = size;
        snapshot = TopSnapshot.of(first, Duration.ofNanos(time.nanoTime()));
    }

    /** Runs until the user quits. */
    void run(ClusterWatch watch, InputStream keys) throws InterruptedException {
        runInBackground("mure-watch", () -> follow(watch));
        runInBackground("mure-keys", () -> readKeys(keys));
        Terminal.onResize(changed -> post(() -> {
            size = changed;
            screen.invalidate();
        }));
        try {
            while (!quit) {
                updatePoller();
                screen.show(frame().lines());
                Runnable event = events.poll(REDRAW_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                snapshot = snapshot.at(Duration.ofNanos(time.nanoTime()));
                for (; event != null && !quit; event = events.poll()) {
                    event.run();
                }
            }
        } finally {
            poller.ifPresent(DetailPoller::close);
        }
    }

    private ScreenFrame frame() {
        return new ScreenFrame(snapshot, view, size.getRows() > 0 ? size.getRows() : DEFAULT_ROWS,
                size.getColumns() > 0 ? size.getColumns() : Screen.DEFAULT_COLUMNS);
    }

    /** Polls details only for the subject that is on the screen. */
    private void updatePoller() {
        Optional<RowSubject> subject = view.opened().map(ViewState.Opened::subject);
        if (poller.isEmpty() || !subject.equals(snapshot.details().subject())) {
            poller.ifPresent(DetailPoller::close);
            snapshot = snapshot.with(TopSnapshot.Details.none(subject));
            poller = Optional.of(DetailPoller.start(client, subject, this::postUpdate));
        }
    }

    private void follow(ClusterWatch watch) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                ClusterSnapshot cluster = watch.next();
                postUpdate(old -> old.withUpdate(cluster));
            } catch (IOException e) {
                String reason = e.getCause() instanceof CommandException failure ? failure.getMessage() : "";
                postUpdate(old -> old.withLostManager(reason));
                time.sleep(RECONNECT_DELAY);
            }
        }
    }

    private void readKeys(InputStream keys) {
        byte[] bytes = new byte[4_096];
        try {
            for (int count = keys.read(bytes); count > 0; count = keys.read(bytes)) {
                if (bytes[count - 1] == '\033' || bytes[count - 1] == '[') {
                    time.sleep(ESCAPE_TIMEOUT);
                    count += keys.readNBytes(bytes, count, Math.min(keys.available(), bytes.length - count));
                }
                KeyPress.parse(new String(bytes, 0, count, StandardCharsets.UTF_8))
                        .forEach(key -> post(() -> onKey(key)));
            }
        } catch (IOException e) {
            // The terminal is gone; treat that as end of input.
        }
        post(() -> quit = true);
    }

    private void onKey(KeyPress key) {
        if (key.kind() == KeyPress.Kind.REDRAW) {
            screen.invalidate();
        }
        Optional<ViewState> next = frame().handleKey(key);
        quit = next.isEmpty();
        view = next.orElse(view);
    }

    private void postUpdate(UnaryOperator<TopSnapshot> update) {
        post(() -> snapshot = update.apply(snapshot));
    }

    private void post(Runnable event) {
        try {
            events.put(event);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Runs a task on a daemon thread. An exception there ends the command, and is reported after the terminal has been
     * restored.
     */
    private void runInBackground(String name, Runnable task) {
        Thread.ofPlatform().daemon().name(name).start(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                post(() -> {
                    throw e;
                });
            }
        });
    }
}
