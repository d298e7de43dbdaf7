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

    private static final int TIMEOUT_SECONDS = 20;

    @Test
    void aRequestDuringARoundWaitsForTheNextRound() throws Exception {
        Semaphore started = new Semaphore(0);
        Semaphore proceed = new Semaphore(0);
        try (ReconcileLoop loop = ReconcileLoop.start("test", Duration.ofHours(1), () -> {
            started.release();
            proceed.acquire();
        })) {
            CompletableFuture<Void> first = loop.nextPass();
            assertThat(started.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
            CompletableFuture<Void> second = loop.nextPass();
            CompletableFuture<Void> third = loop.nextPass();
            proceed.release();
            first.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(started.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(second).isNotDone();
            proceed.release();
            second.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            third.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Test
    void retriesAFailedRoundWhileCallersKeepWaiting() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        try (ReconcileLoop loop = ReconcileLoop.start("test", Duration.ofHours(1), () -> {
            switch (attempts.incrementAndGet()) {
                case 1 -> throw new IOException("no such thing");
                case 2 -> throw new IllegalStateException("a mistake");
                default -> {}
            }
        })) {
            loop.nextPass().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(attempts).hasValue(3);
        }
    }
}
