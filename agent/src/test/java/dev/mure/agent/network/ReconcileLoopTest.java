package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReconcileLoopTest {

    private static final int SOON = 20;

    @Test
    void whoeverAsksDuringARoundWaitsForTheNext() throws Exception {
        Semaphore begun = new Semaphore(0);
        Semaphore goOn = new Semaphore(0);
        try (ReconcileLoop rounds = ReconcileLoop.start("test", Duration.ofHours(1), () -> {
            begun.release();
            goOn.acquire();
        })) {
            CompletableFuture<Void> first = rounds.nextPass();
            assertThat(begun.tryAcquire(SOON, TimeUnit.SECONDS)).isTrue();
            CompletableFuture<Void> second = rounds.nextPass();
            CompletableFuture<Void> third = rounds.nextPass();
            goOn.release();
            first.get(SOON, TimeUnit.SECONDS);
            assertThat(begun.tryAcquire(SOON, TimeUnit.SECONDS)).isTrue();
            assertThat(second).isNotDone();
            goOn.release();
            second.get(SOON, TimeUnit.SECONDS);
            third.get(SOON, TimeUnit.SECONDS);
        }
    }

    @Test
    void aFailureIsTriedAgainAndKeepsWaiting() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        try (ReconcileLoop rounds = ReconcileLoop.start("test", Duration.ofHours(1), () -> {
            switch (attempts.incrementAndGet()) {
                case 1 -> throw new IOException("no such thing");
                case 2 -> throw new IllegalStateException("a mistake");
                default -> {}
            }
        })) {
            rounds.nextPass().get(SOON, TimeUnit.SECONDS);
            assertThat(attempts).hasValue(3);
        }
    }
}
