package dev.mure.agent.network;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a reconciler on a dedicated thread: on request, periodically, and after a short delay following a failure. */
final class ReconcileLoop implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ReconcileLoop.class);

    private static final Duration RETRY = Duration.ofMillis(500);

    /** One reconciliation pass. */
    @FunctionalInterface
    interface Round {
        void run() throws IOException, InterruptedException;
    }

    private final Round round;
    private final Duration period;
    private final Thread thread;
    private List<CompletableFuture<Void>> waiting = new ArrayList<>();
    private boolean asked;
    private volatile String trouble = "";

    private ReconcileLoop(String name, Duration period, Round round) {
        this.round = round;
        this.period = period;
        this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
    }

    static ReconcileLoop start(String name, Duration period, Round round) {
        ReconcileLoop rounds = new ReconcileLoop(name, period, round);
        rounds.thread.start();
        return rounds;
    }

    /** Triggers a pass. The future completes when a pass that started after this call has succeeded. */
    synchronized CompletableFuture<Void> next() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiting.add(done);
        soon();
        return done;
    }

    /** Triggers a pass without waiting for it. */
    synchronized void soon() {
        asked = true;
        notifyAll();
    }

    /** Returns the one-line error of the last pass; empty if that pass succeeded. */
    String trouble() {
        return trouble;
    }

    private void run() {
        try {
            Duration pause = period;
            while (true) {
                List<CompletableFuture<Void>> served = await(pause);
                String found = attempt();
                if (found.isEmpty()) {
                    served.forEach(done -> done.complete(null));
                } else {
                    keep(served);
                }
                pause = found.isEmpty() ? period : RETRY;
                tell(found);
            }
        } catch (InterruptedException e) {
            log.debug("Ended");
        }
    }

    private synchronized List<CompletableFuture<Void>> await(Duration pause) throws InterruptedException {
        Deadline end = Deadline.in(pause);
        while (!asked && !end.isOver()) {
            wait(Math.max(1, end.left().toMillis()));
        }
        asked = false;
        List<CompletableFuture<Void>> served = waiting;
        waiting = new ArrayList<>();
        return served;
    }

    private synchronized void keep(List<CompletableFuture<Void>> served) {
        waiting.addAll(served);
    }

    private String attempt() throws InterruptedException {
        try {
            round.run();
            return "";
        } catch (IOException e) {
            log.debug("Failed", e);
            return String.valueOf(e.getMessage());
        } catch (RuntimeException e) {
            log.error("A mistake of this program", e);
            return e.toString();
        }
    }

    private void tell(String found) {
        if (!found.equals(trouble)) {
            if (found.isEmpty()) {
                log.info("Networks of this node are as they should be again");
            } else {
                log.warn("Networks of this node are not as they should be: {}", found);
            }
            trouble = found;
        }
    }

    /** Interrupts a pass in progress and waits for it to stop, unless the caller is interrupted. */
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(Duration.ofSeconds(10));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
