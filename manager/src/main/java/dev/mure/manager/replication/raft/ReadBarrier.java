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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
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

    private static final Duration LOOK = Duration.ofMillis(50);

    private final String self;
    private final Supplier<Optional<LeaderTerm>> openTerm;
    private final Supplier<Voters> voters;
    private final LongSupplier commitIndex;
    private final TermProbe probe;
    private final Duration roundTimeout;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable CompletableFuture<Long> next;
    private boolean running;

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
            throw new NotLeaderException("this manager does not lead");
        }
        try {
            return joinRound().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof NotLeaderException lost
                    ? lost
                    : new NotLeaderException("leadership is in doubt: " + e);
        } catch (TimeoutException e) {
            throw new TimeoutException("no majority of the managers confirmed the leader within " + timeout);
        }
    }

    private CompletableFuture<Long> joinRound() {
        lock.lock();
        try {
            CompletableFuture<Long> round = next;
            if (round == null) {
                round = new CompletableFuture<>();
                next = round;
            }
            if (!running) {
                running = true;
                Thread.ofVirtual().name("raft-read-barrier").start(this::runRounds);
            }
            return round;
        } finally {
            lock.unlock();
        }
    }

    private void runRounds() {
        for (Optional<CompletableFuture<Long>> round = takeRound(); round.isPresent(); round = takeRound()) {
            try {
                round.get().complete(confirm());
            } catch (NotLeaderException | InterruptedException | RuntimeException e) {
                round.get().completeExceptionally(e);
            }
        }
    }

    private Optional<CompletableFuture<Long>> takeRound() {
        lock.lock();
        try {
            Optional<CompletableFuture<Long>> taken = Optional.ofNullable(next);
            next = null;
            running = taken.isPresent();
            return taken;
        } finally {
            lock.unlock();
        }
    }

    private long confirm() throws NotLeaderException, InterruptedException {
        LeaderTerm term = openTerm.get().orElseThrow(() -> new NotLeaderException("this manager does not lead"));
        Deadline deadline = Deadline.in(roundTimeout);
        while (true) {
            Voters asked = voters.get();
            long index = commitIndex.getAsLong();
            confirm(term, asked, deadline);
            if (!term.isOpen()) {
                throw new NotLeaderException("term " + term.number() + " is over");
            }
            // The voters rarely change during a round; if they did, repeat it.
            if (voters.get().equals(asked)) {
                return index;
            }
        }
    }

    private record Answer(String peerId, OptionalLong term) {}

    private void confirm(LeaderTerm term, Voters asked, Deadline deadline)
            throws NotLeaderException, InterruptedException {
        Set<String> confirmed = new HashSet<>(Set.of(self));
        if (asked.majority(confirmed::contains)) {
            return;
        }
        LinkedBlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
        Set<Voter> all = asked.all();
        all.stream().filter(voter -> !voter.peerId().equals(self)).forEach(voter -> ask(voter.peerId(), answers));
        int due = (int) all.stream().filter(voter -> !voter.peerId().equals(self)).count();
        while (!asked.majority(confirmed::contains)) {
            Answer answer = due == 0 ? null : next(answers, term, deadline);
            if (answer == null) {
                throw new NotLeaderException("no majority of the managers answered within " + roundTimeout);
            }
            due--;
            if (answer.term().isPresent()) {
                if (answer.term().getAsLong() > term.number()) {
                    String reason = answer.peerId() + " is at term " + answer.term().getAsLong();
                    term.close(reason);
                    throw new NotLeaderException(reason);
                }
                confirmed.add(answer.peerId());
            }
        }
    }

    /**
     * Returns the next response; null if the deadline has passed, or the term has ended so that no response can help.
     */
    private static @Nullable Answer next(LinkedBlockingQueue<Answer> answers, LeaderTerm term, Deadline deadline)
            throws InterruptedException {
        Answer answer = null;
        while (answer == null && !deadline.isOver() && term.isOpen()) {
            answer = answers.poll(deadline.left(LOOK).toNanos(), TimeUnit.NANOSECONDS);
        }
        return answer;
    }

    private void ask(String peerId, LinkedBlockingQueue<Answer> answers) {
        Thread.ofVirtual().name("raft-term-probe").start(() -> {
            try {
                answers.add(new Answer(peerId, OptionalLong.of(probe.termOf(peerId, roundTimeout))));
            } catch (IOException | RuntimeException e) {
                answers.add(new Answer(peerId, OptionalLong.empty()));
            }
        });
    }
}
