package dev.mure.manager.lifecycle.recovery;

import com.google.common.collect.Iterators;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.replication.raft.StateCopy;
import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CopyStateRequest;
import dev.mure.v1.CopyStateResponse;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.StateCopyHeader;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches another manager's state once an operator has accepted the loss of this manager's own. */
public final class StateCopyFetcher {

    private static final Logger log = LoggerFactory.getLogger(StateCopyFetcher.class);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    /** The cluster's record contains all retained events. */
    private static final int MAX_RECORD_BYTES = 256 << 20;

    private final PeerHistories histories;
    private final ManagerChannels channels;
    private final AtomicBoolean fetching = new AtomicBoolean();
    private final CompletableFuture<StateCopy> fetched = new CompletableFuture<>();
    private volatile String lastFailure = "";

    public StateCopyFetcher(PeerHistories histories, ManagerChannels channels) {
        this.histories = histories;
        this.channels = channels;
    }

    /** Returns a future that completes when this manager must stop and continue from the copy. */
    public CompletableFuture<StateCopy> start() {
        histories.addListener(this::check);
        check();
        return fetched;
    }

    /** Runs at every ping of a conflicting manager, which also retries a failure. */
    private void check() {
        Optional<ManagerHistory> source = histories.current().replacementSource();
        if (source.isPresent() && fetching.compareAndSet(false, true)) {
            Thread.ofVirtual().name("state-copy").start(() -> fetch(source.get().getGrpcAddress()));
        }
    }

    private void fetch(String address) {
        try {
            fetched.complete(read(PeerGrpc.newBlockingStub(channels.to(address))
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .withMaxInboundMessageSize(MAX_RECORD_BYTES)
                    .copyState(CopyStateRequest.newBuilder().setRaftPeerId(histories.own().getRaftPeerId()).build())));
        } catch (RuntimeException e) {
            String failure = Statuses.message(e);
            if (!failure.equals(lastFailure)) {
                log.warn("Failed to copy the state from {}; will retry: {}", address, failure);
            }
            lastFailure = failure;
            fetching.set(false);
        }
    }

    /** The stream ends without an error only after the last record. */
    private static StateCopy read(Iterator<CopyStateResponse> responses) {
        StateCopyHeader header = responses.next().getHeader();
        return new StateCopy(header,
                ClusterState.restore(header.getSnapshot(),
                        Iterators.transform(responses, CopyStateResponse::getRecord)));
    }
}
