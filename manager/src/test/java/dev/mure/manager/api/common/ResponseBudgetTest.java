package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.state.limits.Limits;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ResponseBudgetTest {

    private static final int CAPACITY = 4 << 20;
    /** All that large responses may use. */
    private static final int LARGE = 3 << 20;

    private ResponseBudget budget = new ResponseBudget(CAPACITY, Duration.ofMinutes(5));

    private final class FakeClient implements ResponseBudget.Client {
        final Reservation reservation = budget.open(this);
        final AtomicInteger attempts = new AtomicInteger();
        volatile boolean stalled;
        volatile boolean disconnected;

        @Override
        public boolean isStalled() {
            return stalled;
        }

        @Override
        public void disconnect() {
            disconnected = true;
            reservation.close();
        }

        FakeClient request(long bytes) throws StatusException {
            boolean built = reservation.build(() -> {
                attempts.incrementAndGet();
                try {
                    reservation.settle(bytes);
                    return true;
                } catch (StatusRuntimeException e) {
                    return false;
                }
            });
            assertThat(built).isTrue();
            return this;
        }
    }

    /** Returns once the action waits for the budget. */
    private <T> Future<T> enqueue(Callable<T> action) {
        int waiting = budget.waiting();
        FutureTask<T> task = new FutureTask<>(action);
        Thread.ofVirtual().start(task);
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> budget.waiting() > waiting);
        return task;
    }

    @Test
    void largeResponsesWaitInOrderAndHoldNothingMeanwhile() throws Exception {
        FakeClient holder = new FakeClient().request(LARGE);
        Future<FakeClient> first = enqueue(() -> new FakeClient().request(LARGE));
        Future<FakeClient> second = enqueue(() -> new FakeClient().request(LARGE));
        assertThat(budget.reservedBytes()).isEqualTo(LARGE);

        holder.reservation.close();
        assertThat(first.get().attempts).hasValue(2);
        assertThat(budget.waiting()).isOne();
        first.get().reservation.close();
        second.get().reservation.close();

        assertThat(holder.attempts).hasValue(1);
        assertThat(budget.reservedBytes()).isZero();
    }

    @Test
    void mediumResponsesPassTheQueueAndSmallOnesNeverWait() throws Exception {
        new FakeClient().request(LARGE);
        FakeClient large = new FakeClient();
        var _ = enqueue(() -> large.request(LARGE));

        for (int i = 0; i < (CAPACITY - LARGE) / Limits.MEDIUM_RESPONSE_BYTES; i++) {
            new FakeClient().request(Limits.MEDIUM_RESPONSE_BYTES);
        }
        new FakeClient().request(Limits.SMALL_RESPONSE_BYTES);
        FakeClient medium = new FakeClient();
        var _ = enqueue(() -> medium.request(Limits.SMALL_RESPONSE_BYTES + 1));

        assertThat(budget.reservedBytes()).isEqualTo(CAPACITY);
        large.disconnect();
        medium.disconnect();
    }

    @Test
    void slowReadersOfLargeListsDoNotHoldUpAModerateResponse() throws Exception {
        budget = new ResponseBudget(16L * Limits.MODERATE_RESPONSE_BYTES, Duration.ofMinutes(5));
        new FakeClient().request(12L * Limits.MODERATE_RESPONSE_BYTES);
        FakeClient large = new FakeClient();
        var _ = enqueue(() -> large.request(Limits.MODERATE_RESPONSE_BYTES + 1));

        assertThat(new FakeClient().request(Limits.MODERATE_RESPONSE_BYTES).attempts).hasValue(1);
        assertThat(new FakeClient().request(Limits.MODERATE_RESPONSE_BYTES).attempts).hasValue(1);
        FakeClient third = new FakeClient();
        var _ = enqueue(() -> third.request(Limits.MODERATE_RESPONSE_BYTES));
        assertThat(new FakeClient().request(Limits.MEDIUM_RESPONSE_BYTES).attempts).hasValue(1);

        large.disconnect();
        third.disconnect();
    }

    @Test
    void onlyStalledClientsAreDisconnectedAndTheNewestRequestGoesNext() throws Exception {
        FakeClient reader = new FakeClient().request(Limits.MEDIUM_RESPONSE_BYTES);
        FakeClient stalled = new FakeClient().request(LARGE / 2);
        FakeClient slowToBuild = new FakeClient();
        Future<FakeClient> newer = enqueue(() -> new FakeClient().request(LARGE));
        Future<FakeClient> older = enqueue(() -> slowToBuild.request(LARGE));

        stalled.stalled = true;
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> stalled.disconnected);
        assertThat(reader.disconnected).isFalse();
        reader.reservation.close();

        assertThat(newer.get().attempts).hasValue(2);
        assertThat(older).isNotDone();
        newer.get().reservation.close();
        assertThat(older.get().attempts).hasValue(2);
    }

    @Test
    void aClientThatHasReadOnePartDoesNotQueueWithStalledClientsForTheNext() throws Exception {
        FakeClient stalled = new FakeClient().request(LARGE);
        FakeClient next = new FakeClient();
        FakeClient last = new FakeClient();
        var _ = enqueue(() -> last.request(LARGE));
        var _ = enqueue(() -> next.request(LARGE));
        Future<FakeClient> reader = enqueue(() -> new FakeClient().request(CAPACITY - LARGE));
        stalled.stalled = true;

        assertThat(reader.get().request(CAPACITY - LARGE).attempts).hasValue(3);

        next.disconnect();
        last.disconnect();
    }

    @Test
    void aResponseLargerThanTheBudgetIsBuiltAlone() throws Exception {
        new FakeClient().request(2L * CAPACITY);

        assertThat(budget.reservedBytes()).isEqualTo(2L * CAPACITY);
    }

    @Test
    void theResponseToAWriteIsChargedWithoutWaiting() throws Exception {
        new FakeClient().request(LARGE);

        new FakeClient().reservation.settle(LARGE);

        assertThat(budget.reservedBytes()).isEqualTo(2L * LARGE);
    }

    @Test
    void aWaitEndsWithItsTimeout() throws Exception {
        budget = new ResponseBudget(CAPACITY, Duration.ZERO);
        new FakeClient().request(LARGE);

        assertThatThrownBy(() -> new FakeClient().request(LARGE)).hasMessageStartingWith("UNAVAILABLE: this manager");
        assertThat(budget.waiting()).isZero();
    }

    @Test
    void aWaitEndsWithItsCall() throws Exception {
        new FakeClient().request(LARGE);
        FakeClient client = new FakeClient();
        Future<FakeClient> waiting = enqueue(() -> client.request(LARGE));

        client.reservation.close();

        assertThatThrownBy(waiting::get).hasMessageContaining("CANCELLED");
        assertThat(budget.reservedBytes()).isEqualTo(LARGE);
    }

    @Test
    void aStreamsMessageWaitsUntilThePreviousOneIsSent() throws Exception {
        Reservation stream = new FakeClient().reservation;
        stream.awaitAndCharge(LARGE);
        Future<Boolean> second = enqueue(() -> {
            stream.awaitAndCharge(LARGE / 2);
            return true;
        });

        stream.release(LARGE);

        assertThat(second.get()).isTrue();
        assertThat(budget.reservedBytes()).isEqualTo(LARGE / 2);
        stream.release(LARGE / 2);
        assertThat(budget.reservedBytes()).isZero();
    }
}
