package dev.mure.cli.command.top;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.Terminal;
import dev.mure.cli.process.TimeSource;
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
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final Duration NEXT_MANAGER = Duration.ofMillis(250);
    /** Time to wait for the rest of an escape sequence, to distinguish it from the Esc key. */
    private static final Duration REST_OF_KEY = Duration.ofMillis(30);
    private static final int USUAL_ROWS = 24;

    private final BlockingQueue<Runnable> events = new ArrayBlockingQueue<>(256);
    private final ControlClient client;
    private final TimeSource time;
    private final FullScreen screen;
    private TopSnapshot sight;
    private ViewState view = ViewState.START;
    private TerminalSize size;
    private Optional<DetailPoller> inquiry = Optional.empty();
    private boolean over;

    LiveTop(ControlClient client, TimeSource time, FullScreen screen, TerminalSize size, ClusterPicture first) {
        this.client = client;
        this.time = time;
        this.screen = screen;
        this.size = size;
        sight = TopSnapshot.of(first, Duration.ofNanos(time.nanoTime()));
    }

    /** Runs until the user quits. */
    void run(ClusterWatch watch, InputStream keys) throws InterruptedException {
        background("mure-watch", () -> follow(watch));
        background("mure-keys", () -> read(keys));
        Terminal.onResize(changed -> post(() -> {
            size = changed;
            screen.forget();
        }));
        try {
            while (!over) {
                inquire();
                screen.show(frame().lines());
                Runnable event = events.poll(TICK.toMillis(), TimeUnit.MILLISECONDS);
                sight = sight.at(Duration.ofNanos(time.nanoTime()));
                for (; event != null && !over; event = events.poll()) {
                    event.run();
                }
            }
        } finally {
            inquiry.ifPresent(DetailPoller::close);
        }
    }

    private ScreenFrame frame() {
        return new ScreenFrame(sight, view, size.getRows() > 0 ? size.getRows() : USUAL_ROWS,
                size.getColumns() > 0 ? size.getColumns() : Screen.DEFAULT_COLUMNS);
    }

    /** Polls details only for the subject that is on the screen. */
    private void inquire() {
        Optional<RowSubject> about = view.opened().map(ViewState.Opened::subject);
        if (inquiry.isEmpty() || !about.equals(sight.answers().about())) {
            inquiry.ifPresent(DetailPoller::close);
            sight = sight.with(TopSnapshot.Answers.none(about));
            inquiry = Optional.of(DetailPoller.begin(client, about, this::tell));
        }
    }

    private void follow(ClusterWatch watch) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                ClusterPicture picture = watch.next();
                tell(old -> old.heard(picture));
            } catch (IOException e) {
                String said = e.getCause() instanceof CommandException failure ? failure.getMessage() : "";
                tell(old -> old.lost(said));
                time.pause(NEXT_MANAGER);
            }
        }
    }

    private void read(InputStream keys) {
        byte[] bytes = new byte[4_096];
        try {
            for (int count = keys.read(bytes); count > 0; count = keys.read(bytes)) {
                if (bytes[count - 1] == '\033' || bytes[count - 1] == '[') {
                    time.pause(REST_OF_KEY);
                    count += keys.readNBytes(bytes, count, Math.min(keys.available(), bytes.length - count));
                }
                KeyPress.parse(new String(bytes, 0, count, StandardCharsets.UTF_8)).forEach(key -> post(() -> press(key)));
            }
        } catch (IOException e) {
            // The terminal is gone; treat that as end of input.
        }
        post(() -> over = true);
    }

    private void press(KeyPress key) {
        if (key.kind() == KeyPress.Kind.REDRAW) {
            screen.forget();
        }
        Optional<ViewState> next = frame().press(key);
        over = next.isEmpty();
        view = next.orElse(view);
    }

    private void tell(UnaryOperator<TopSnapshot> news) {
        post(() -> sight = news.apply(sight));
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
    private void background(String name, Runnable work) {
        Thread.ofPlatform().daemon().name(name).start(() -> {
            try {
                work.run();
            } catch (RuntimeException e) {
                post(() -> {
                    throw e;
                });
            }
        });
    }
}
