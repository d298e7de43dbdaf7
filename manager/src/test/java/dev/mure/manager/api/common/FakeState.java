package dev.mure.manager.api.common;

import com.google.protobuf.Timestamp;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An {@link AppliedState} that tests modify directly. Its log index equals its state index. */
public final class FakeState implements AppliedState {

    private ClusterState state = ClusterState.empty();
    private long nowMillis = 1;
    private final List<FakeChanges> subscribers = new ArrayList<>();

    /** Applies mutations as the next transaction. */
    public synchronized ClusterState apply(Mutation... mutations) {
        return apply(List.of(mutations), Optional.empty());
    }

    public ClusterState apply(List<Mutation> mutations, Optional<RequestRecord> request) {
        return apply(mutations, request, "");
    }

    public ClusterState apply(List<Mutation> mutations, Optional<RequestRecord> request, String author) {
        Transaction.Builder transaction = Transaction.newBuilder().addAllMutations(mutations);
        request.ifPresent(transaction::setRequest);
        return apply(transaction, author);
    }

    public synchronized ClusterState apply(Transaction.Builder transaction, String author) {
        transaction.setClockMillis(nowMillis)
                .setWallTime(Timestamp.newBuilder().setSeconds(1_700_000_000L + nowMillis / 1000));
        ApplyResult applied = TransactionWithEvents.of(state, transaction.build(), author).applied();
        set(applied.state(), applied.delta());
        return state;
    }

    /** Replaces the state with that of another member, as replication does on a follower. */
    public synchronized void set(ClusterState next, StateDelta delta) {
        state = next;
        subscribers.forEach(subscriber -> subscriber.offer(next, delta));
        notifyAll();
    }

    public synchronized void advance(Duration duration) {
        nowMillis += duration.toMillis();
    }

    @Override
    public synchronized ClusterState current() {
        return state;
    }

    @Override
    public synchronized long nowMillis() {
        return nowMillis;
    }

    @Override
    public synchronized ClusterState awaitIndex(long index, Duration timeout)
            throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (state.index() < index) {
            long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (remainingMillis <= 0) {
                throw new TimeoutException("at index " + state.index() + ", waited for " + index);
            }
            wait(remainingMillis);
        }
        return state;
    }

    @Override
    public ClusterState awaitLog(long logIndex, Duration timeout) throws InterruptedException, TimeoutException {
        return awaitIndex(logIndex, timeout);
    }

    @Override
    public synchronized ChangeSubscription subscribe(String name, Predicate<StateDelta> filter) {
        FakeChanges subscriber = new FakeChanges(name, filter);
        subscribers.add(subscriber);
        return subscriber;
    }

    /** Returns true if there is an open subscription with the given name. */
    public synchronized boolean hasSubscriber(String name) {
        return subscribers.stream().anyMatch(subscriber -> subscriber.name.equals(name) && !subscriber.isClosed());
    }

    private static final class FakeChanges implements ChangeSubscription {
        private final String name;
        private final Predicate<StateDelta> filter;
        private @Nullable Change pending;
        private boolean closed;

        FakeChanges(String name, Predicate<StateDelta> filter) {
            this.name = name;
            this.filter = filter;
        }

        synchronized boolean isClosed() {
            return closed;
        }

        synchronized void offer(ClusterState state, StateDelta delta) {
            if (!filter.test(delta)) {
                return;
            }
            Change previous = pending;
            pending = new Change(state, previous == null ? delta : previous.delta().merge(delta));
            notifyAll();
        }

        @Override
        public Optional<Change> next() throws InterruptedException {
            return next(Duration.ofHours(1));
        }

        @Override
        public synchronized Optional<Change> next(Duration timeout) throws InterruptedException {
            long deadline = System.nanoTime() + timeout.toNanos();
            while (pending == null && !closed) {
                long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
                if (remainingMillis <= 0) {
                    return Optional.empty();
                }
                wait(remainingMillis);
            }
            Optional<Change> change = Optional.ofNullable(pending);
            pending = null;
            return change;
        }

        @Override
        public synchronized void close() {
            closed = true;
            notifyAll();
        }
    }
}
