package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.replication.raft.TermProbe;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.v1.Node;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Probes each of the other managers periodically and independently, so that a manager without a leader can report
 * immediately which managers are unreachable and since when. Raft's own view is not enough, because a follower is in
 * contact only with the leader.
 *
 * <p>The probes also keep the connections open, so that reaching the next leader needs no handshake. One thread
 * schedules the probes; each runs on its own virtual thread. A manager is unreachable from its first overdue response.
 */
public final class PeerHealthMonitor implements Quorum, AutoCloseable {

    private static final Duration PERIOD = Duration.ofMillis(500);
    /** Shorter, because a client may be waiting for the reason why there is no leader. */
    private static final Duration PERIOD_WITHOUT_LEADER = Duration.ofMillis(100);
    private static final Duration ANSWER_WITHIN = Duration.ofMillis(600);
    /** A joining manager becomes a voter shortly before its servers start listening. */
    private static final Duration OPENS_WITHIN = Duration.ofSeconds(5);

    /**
     * The reachability of a manager.
     *
     * @param since the time of its last response, from which it counts as unreachable once a probe fails; for a joining
     *     manager, the deadline for its first response
     */
    private record Contact(boolean answers, Instant since) {}

    private final String self;
    private final Supplier<Set<Voter>> voters;
    private final Supplier<Optional<String>> leader;
    private final StateFeed feed;
    private final TermProbe probe;
    private final Map<String, Contact> contacts = new ConcurrentHashMap<>();
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private final Thread thread = Thread.ofVirtual().name("manager-pulse").unstarted(this::run);
    private final Consumer<Boolean> led;
    private volatile @Nullable Instant leaderless;

    /**
     * Creates a monitor; {@link #start} starts it.
     *
     * @param self this manager's Raft id
     * @param leader the leader's Raft id, if one is known
     * @param probe any response counts as reachable
     * @param onLeaderKnown called in every round with true if a leader is known
     */
    public PeerHealthMonitor(String self, Supplier<Set<Voter>> voters, Supplier<Optional<String>> leader, StateFeed feed,
            TermProbe probe, Consumer<Boolean> led) {
        this.self = self;
        this.voters = voters;
        this.leader = leader;
        this.feed = feed;
        this.probe = probe;
        this.led = led;
    }

    public void start() {
        thread.start();
    }

    private void run() {
        Duration timeout = Duration.ZERO;
        try {
            while (true) {
                boolean known = leaderlessSince().isEmpty();
                led.accept(known);
                Set<String> peers = voters.get().stream().map(Voter::peerId).collect(Collectors.toSet());
                contacts.keySet().retainAll(peers); // Every join creates a new id.
                Contact expected = new Contact(true, Instant.now().plus(timeout));
                peers.forEach(peer -> contacts.putIfAbsent(peer, expected));
                timeout = OPENS_WITHIN;
                peers.forEach(this::ask);
                Thread.sleep(known ? PERIOD : PERIOD_WITHOUT_LEADER);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void ask(String peerId) {
        if (!peerId.equals(self) && asked.add(peerId)) {
            Thread.ofVirtual().name("pulse-of-" + peerId).start(() -> {
                try {
                    long _ = probe.termOf(peerId, ANSWER_WITHIN);
                    contacts.put(peerId, new Contact(true, Instant.now()));
                } catch (IOException | RuntimeException e) {
                    contacts.computeIfPresent(peerId, (id, before) -> silent(before));
                } finally {
                    asked.remove(peerId);
                }
            });
        }
    }

    private static Contact silent(Contact before) {
        return before.since.isAfter(Instant.now()) ? before : new Contact(false, before.since);
    }

    @Override
    public Optional<String> lost() {
        if (leader.get().isPresent()) {
            return Optional.empty();
        }
        Set<Voter> all = voters.get();
        var missing = all.stream()
                .flatMap(voter -> silentPeer(voter.peerId()).map(since -> named(voter, since)).stream())
                .toList();
        return missing.isEmpty()
                ? Optional.empty()
                : QuorumLoss.of(all.size(), missing, Instant.now(), ZoneId.systemDefault());
    }

    private QuorumLoss.Silent named(Voter voter, Instant since) {
        Optional<Node> node = feed.current()
                .nodes()
                .stream()
                .filter(listed -> listed.getManager().getRaftPeerId().equals(voter.peerId()))
                .findAny();
        return new QuorumLoss.Silent(node.map(Node::getName).orElse(voter.peerId()),
                node.map(listed -> listed.getManager().getGrpcAddress()).orElse(voter.address()), since);
    }

    @Override
    public Optional<Instant> leaderlessSince() {
        if (leader.get().isPresent()) {
            leaderless = null;
            return Optional.empty();
        }
        Instant since = leaderless;
        if (since == null) {
            since = Instant.now();
            leaderless = since;
        }
        return Optional.of(since);
    }

    @Override
    public Optional<Instant> silentSince(String nodeId) {
        return feed.current().node(nodeId).filter(Node::hasManager).flatMap(
                node -> silentPeer(node.getManager().getRaftPeerId()));
    }

    /** A manager is not reported as unreachable before its first response is overdue. */
    private Optional<Instant> silentPeer(String peerId) {
        return Optional.ofNullable(contacts.get(peerId))
                .filter(contact -> !contact.answers)
                .map(Contact::since);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
