package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.voters.PortProbe;
import dev.mure.manager.replication.raft.voters.Voter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.apache.ratis.server.impl.ElectionControl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election without waiting for the election timeout: when the leader's process has exited, and when this
 * member starts. Only a silent leader is left to the timeout.
 *
 * <p>A closed connection may have been merely reset, so it counts only if the leader's port is closed too. The election
 * then begins with a pre-vote, which the leader and the members that still follow it reject. Members campaign in the
 * order of their ids, so that they do not split the vote.
 */
final class EarlyElection implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(EarlyElection.class);

    /** Time for the other members to detect the leader's exit too; until then they reject pre-votes. */
    private static final Duration FIRST_DELAY = Duration.ofMillis(15);
    /** Time for one member's pre-vote to arrive before the next member campaigns. */
    private static final Duration DELAY_PER_RANK = Duration.ofMillis(80);
    /** Grows with each attempt, so that a slow election is not restarted forever. */
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    /** Time for an attempt to fail, which does not count as idle time. */
    private static final Duration ATTEMPT_DURATION = Duration.ofMillis(50);
    private static final int MAX_ATTEMPTS = 4;

    private final LocalRaftServer server;
    private final Semaphore closedConnections = new Semaphore(0);
    private final Thread thread = Thread.ofPlatform().name("raft-early-election").daemon().unstarted(this::run);

    EarlyElection(LocalRaftServer server) {
        this.server = server;
    }

    void start() {
        thread.start();
    }

    /** Triggers a check of the leader. Thread-safe; never blocks. */
    void onConnectionClosed() {
        closedConnections.release();
    }

    private void run() {
        try {
            ElectionControl control = server.electionControl();
            campaign(control, Optional.empty());
            while (true) {
                closedConnections.acquire();
                closedConnections.drainPermits();
                Optional<String> exited = clearLeaderIfExited(control);
                if (exited.isPresent()) {
                    log.info("Leader {} has exited; starting an election", exited.get());
                    campaign(control, exited);
                }
            }
        } catch (InterruptedException e) {
            // Interrupted by close().
        } catch (RuntimeException e) {
            if (server.isRunning()) {
                log.warn("Early elections are disabled; a failover now takes an election timeout", e);
            }
        }
    }

    /** Returns the id of the leader if it has exited. */
    private Optional<String> clearLeaderIfExited(ElectionControl control) {
        Optional<String> exited = server.leaderPeerId()
                .filter(leader -> !leader.equals(server.peerId()))
                .flatMap(server.voters()::find)
                .filter(PortProbe::isClosed)
                .map(Voter::peerId);
        if (exited.isPresent()) {
            control.clearLeader(exited.get());
        }
        return exited;
    }

    /** Campaigns until there is a leader. Retries, because after a lost election Ratis waits a whole timeout. */
    private void campaign(ElectionControl control, Optional<String> exited) throws InterruptedException {
        int rank = rank(exited);
        if (rank < 0) {
            return;
        }
        Duration rankDelay = DELAY_PER_RANK.multipliedBy(rank);
        Duration idleTime = FIRST_DELAY.plus(rankDelay);
        Thread.sleep(idleTime);
        for (int attempt = 1; attempt <= MAX_ATTEMPTS && isLeaderless(control, exited); attempt++) {
            control.campaignIfIdleFor(idleTime);
            idleTime = RETRY_DELAY.multipliedBy(attempt).plus(rankDelay);
            Thread.sleep(idleTime.plus(ATTEMPT_DURATION));
        }
    }

    /** Returns this member's position among the remaining voters; -1 if it is not a voter. */
    private int rank(Optional<String> exited) {
        List<String> candidates = server.voters().current().stream()
                .map(Voter::peerId)
                .filter(peer -> !exited.equals(Optional.of(peer)))
                .sorted()
                .toList();
        return candidates.indexOf(server.peerId());
    }

    /** Clears an exited leader again, because its last message may have been processed only after its exit. */
    private boolean isLeaderless(ElectionControl control, Optional<String> exited) {
        Optional<String> leader = server.leaderPeerId();
        return leader.isEmpty() || (leader.equals(exited) && clearLeaderIfExited(control).isPresent());
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
