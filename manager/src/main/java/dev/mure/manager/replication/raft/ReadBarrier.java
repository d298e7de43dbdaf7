package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.voters.Voters;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements linearizable reads (Raft's ReadIndex). The leader records its commit index, then queries the voters for
 * their terms: if a majority has no higher term, there was no leader of a later term when the index was recorded, so
 * nothing newer was committed. Needs neither clocks nor leases. Reads that arrive during a round share the next round.
 * Thread-safe.
 */
public final class ReadBarrier {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final String self;
    private final Supplier<Optional<LeaderTerm>> openTerm;
    private final Supplier<Voters> voters;
    private final LongSupplier commitIndex;
    private final TermProbe probe;
    private final Duration roundTimeout;
    private final ReadRounds rounds = new ReadRounds("raft-read-barrier", this::confirm);

    /**
     * Creates a barrier.
     *
     * @param roundTimeout the maximum time that a round waits for a quorum
     */
    ReadBarrier(String self, Supplier<Optional<LeaderTerm>> openTerm, Supplier<Voters> voters, LongSupplier commitIndex,
            TermProbe probe, Duration roundTimeout) {
        this.self = self;
        this.openTerm = openTerm;
        this.voters = voters;
        this.commitIndex = commitIndex;
        this.probe = probe;
        this.roundTimeout = roundTimeout;
    }

    /**
     * Returns the log index that a member must have applied for a read to see everything committed before this call.
     *
     * @return an index for {@link StateFeed#awaitLog} on any member
     * @throws NotLeaderException if this member is not the leader, or no quorum confirmed its leadership
     */
    public long readIndex(Duration timeout) throws NotLeaderException, TimeoutException, InterruptedException {
        if (openTerm.get().isEmpty()) {
            throw new NotLeaderException("this manager is not the leader");
        }
        try {
            return rounds.join().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof NotLeaderException notLeader
                    ? notLeader
                    : new NotLeaderException("leadership is in doubt: " + e);
        } catch (TimeoutException e) {
            throw new TimeoutException("no majority of the managers confirmed the leader within " + timeout);
        }
    }

    private long confirm() throws NotLeaderException, InterruptedException {
        LeaderTerm term = openTerm.get().orElseThrow(() -> new NotLeaderException("this manager is not the leader"));
        Deadline deadline = Deadline.after(roundTimeout);
        while (true) {
            Voters queried = voters.get();
            long index = commitIndex.getAsLong();
            confirm(term, queried, deadline);
            if (!term.isOpen()) {
                throw new NotLeaderException("term " + term.number() + " has ended");
            }
            // The voters rarely change during a round; if they did, repeat it.
            if (voters.get().equals(queried)) {
                return index;
            }
        }
    }

    private record ProbeResponse(String peerId, OptionalLong term) {}

    private void confirm(LeaderTerm term, Voters queried, Deadline deadline)
            throws NotLeaderException, InterruptedException {
        Set<String> confirmed = new HashSet<>(Set.of(self));
        if (queried.hasMajority(confirmed::contains)) {
            return;
        }
        LinkedBlockingQueue<ProbeResponse> responses = new LinkedBlockingQueue<>();
        Set<Voter> all = queried.all();
        all.stream().filter(voter -> !voter.peerId().equals(self))
                .forEach(voter -> sendProbe(voter.peerId(), responses));
        int outstanding = (int) all.stream().filter(voter -> !voter.peerId().equals(self)).count();
        while (!queried.hasMajority(confirmed::contains)) {
            ProbeResponse response = outstanding == 0 ? null : awaitResponse(responses, term, deadline);
            if (response == null) {
                throw new NotLeaderException("no majority of the managers responded within " + roundTimeout);
            }
            outstanding--;
            if (response.term().isPresent()) {
                if (response.term().getAsLong() > term.number()) {
                    String reason = response.peerId() + " is at term " + response.term().getAsLong();
                    term.close(reason);
                    throw new NotLeaderException(reason);
                }
                confirmed.add(response.peerId());
            }
        }
    }

    /**
     * Returns the next response; null if the deadline has passed, or the term has ended so that no response can help.
     */
    private static @Nullable ProbeResponse awaitResponse(LinkedBlockingQueue<ProbeResponse> responses, LeaderTerm term,
            Deadline deadline)
            throws InterruptedException {
        ProbeResponse response = null;
        while (response == null && !deadline.isExpired() && term.isOpen()) {
            response = responses.poll(deadline.remaining(POLL_INTERVAL).toNanos(), TimeUnit.NANOSECONDS);
        }
        return response;
    }

    private void sendProbe(String peerId, LinkedBlockingQueue<ProbeResponse> responses) {
        Thread.ofVirtual().name("raft-term-probe").start(() -> {
            try {
                responses.add(new ProbeResponse(peerId, OptionalLong.of(probe.termOf(peerId, roundTimeout))));
            } catch (IOException | RuntimeException e) {
                responses.add(new ProbeResponse(peerId, OptionalLong.empty()));
            }
        });
    }
}
