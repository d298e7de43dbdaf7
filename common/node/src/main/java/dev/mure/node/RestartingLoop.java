package dev.mure.node;

import java.time.Duration;
import java.util.function.BiConsumer;

/**
 * Runs the loop of a long-lived thread, and restarts it after a {@link RuntimeException}. Otherwise the process would
 * continue without that thread. Ends when the loop returns or the thread is interrupted.
 *
 * @param errorLog receives a message and the exception
 */
public record RestartingLoop(Runnable loop, BiConsumer<String, Throwable> errorLog) implements Runnable {

    private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

    @Override
    public void run() {
        while (true) {
            try {
                loop.run();
                return;
            } catch (RuntimeException e) {
                errorLog.accept("Internal error in thread " + Thread.currentThread().getName() + "; restarting it", e);
            }
            try {
                Thread.sleep(RESTART_DELAY);
            } catch (InterruptedException e) {
                return;
            }
        }
    }
}
