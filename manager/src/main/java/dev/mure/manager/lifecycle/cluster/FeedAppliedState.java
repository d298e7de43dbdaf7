package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.feed.Subscription;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** Adapts Raft's state feed to the {@link AppliedState} interface that the API uses. */
public record FeedAppliedState(StateFeed feed) implements AppliedState {

    @Override
    public ClusterState current() {
        return feed.current();
    }

    @Override
    public long nowMillis() {
        return feed.now();
    }

    @Override
    public ClusterState awaitIndex(long index, Duration timeout) throws InterruptedException, TimeoutException {
        return feed.awaitIndex(index, timeout);
    }

    @Override
    public ClusterState awaitLog(long logIndex, Duration timeout) throws InterruptedException, TimeoutException {
        return feed.awaitLog(logIndex, timeout);
    }

    @Override
    public ChangeSubscription subscribe(String name, Predicate<StateDelta> filter) {
        return new SubscriptionAdapter(feed.subscribe(name, filter));
    }

    private record SubscriptionAdapter(Subscription subscription) implements ChangeSubscription {

        @Override
        public Optional<Change> next() throws InterruptedException {
            return subscription.take().map(change -> new Change(change.state(), change.delta()));
        }

        @Override
        public Optional<Change> next(Duration timeout) throws InterruptedException {
            return subscription.take(timeout).map(change -> new Change(change.state(), change.delta()));
        }

        @Override
        public void close() {
            subscription.close();
        }
    }
}
