package dev.mure.manager.replication.raft.random;

import static dev.mure.manager.replication.raft.random.Faults.every;
import static dev.mure.manager.replication.raft.random.Faults.nth;
import static dev.mure.manager.replication.raft.random.Scale.timeouts;

import dev.mure.manager.replication.raft.random.Faults.Effect;
import dev.mure.manager.replication.raft.random.Message.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * Provokes elections, and freezes a few random things across each: links, single messages, threads, disks and members.
 * Most faults end at a step of the election, so that whatever they have delayed arrives at a critical moment. No fault
 * aims at a known defect.
 */
final class Nemesis {

    private static final List<Kind> RAFT_MESSAGES =
            List.of(Kind.APPEND, Kind.HEARTBEAT, Kind.PRE_VOTE, Kind.VOTE, Kind.SNAPSHOT_CHUNK, Kind.TRANSFER);
    private static final Predicate<Event> NEW_LEADER = Event.LeaderReady.class::isInstance;
    private static final Predicate<Event> VOTE_REQUEST = message(m -> m.kind() == Kind.VOTE && !m.isReply());
    private static final Predicate<Event> VOTE_REPLY = message(m -> m.kind() == Kind.VOTE && m.isReply());

    private final Cluster cluster;
    private final Faults faults;
    private final Dice dice;
    private final RoundTrace trace;
    private final Executor background;

    Nemesis(Cluster cluster, Faults faults, Dice dice, RoundTrace trace, Executor background) {
        this.cluster = cluster;
        this.faults = faults;
        this.dice = dice;
        this.trace = trace;
        this.background = background;
    }

    /**
     * Disturbs the cluster until it has a new leader, or for a limited time. Some faults last longer.
     *
     * @return false if the cluster commits nothing afterwards
     */
    boolean provokeElection() {
        List<Member> members = cluster.running();
        if (members.isEmpty()) {
            return false;
        }
        CompletableFuture<Boolean> elected = faults.next(NEW_LEADER, timeouts(10));
        Member leader = cluster.leader().orElse(dice.pick(members));
        if (dice.chance(0.15)) {
            transferLeadership(leader);
        } else {
            isolate(leader, members);
        }
        addFaults(members);
        elected.join();
        // Usually lets the new leader commit, because most races need writes in flight.
        return dice.chance(0.15) || faults.next(nth(3, Event.WriteConfirmed.class::isInstance), timeouts(8)).join();
    }

    private void addFaults(List<Member> members) {
        if (dice.chance(0.2)) {
            cut(dice.pick(members), dice.pick(members), anyEnd());
        }
        if (dice.chance(0.15)) {
            withholdEntries(dice.pick(members));
        }
        if (dice.chance(0.3)) {
            slowDisk(dice.pick(members));
        }
        if (dice.chance(0.3)) {
            pause(dice.pick(members));
        }
        for (int i = 0; i < 2; i++) {
            disturbOneMessage();
            delayOneThread();
        }
    }

    private void transferLeadership(Member leader) {
        trace.add("TRANSFER from " + leader.id());
        background.execute(() -> {
            try {
                boolean _ = leader.raft().transferLeadership(timeouts(4));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException e) { // The operator may have stopped the member.
                trace.add("TRANSFER failed: " + e);
            }
        });
    }

    /** Each link fails at its own time, so that the followers' logs differ. */
    private void isolate(Member leader, List<Member> members) {
        for (Member follower : members) {
            if (!follower.equals(leader)) {
                cut(leader, follower, electionStep());
                if (dice.chance(0.6)) {
                    cut(follower, leader, electionStep());
                }
            }
        }
    }

    private void cut(Member from, Member to, CompletableFuture<?> end) {
        // Behind a firewall, a member's own calls fail, but its replies still arrive.
        boolean repliesPass = dice.chance(0.5);
        faults.add((repliesPass ? "requests " : "messages ") + from.id() + " > " + to.id(),
                dice.chance(0.3) ? Effect.DROP : Effect.DELAY,
                message(m -> m.from().equals(from.id()) && m.to().equals(to.id()) && !(repliesPass && m.isReply())),
                onset(), end);
    }

    /** A member that misses a few terms needs a snapshot. */
    private void withholdEntries(Member member) {
        faults.add("entries for " + member.id(), Effect.DROP,
                message(m -> m.kind() == Kind.APPEND && m.to().equals(member.id())), Duration.ZERO,
                faults.next(nth(2, NEW_LEADER), timeouts(20)));
    }

    /** Often also breaks the member's streams, so that the leader resends entries that are not synced yet. */
    private void slowDisk(Member member) {
        Duration onset = dice.upTo(timeouts(3));
        CompletableFuture<?> end = dice.chance(0.3) ? anyEnd() : faults.after(onset.plus(dice.upTo(timeouts(8))));
        faults.add("disk of " + member.id(), Effect.DELAY, new Event.DiskSync(member.id())::equals, onset, end);
        if (dice.chance(0.7)) {
            Predicate<Event> incoming = message(m -> m.to().equals(member.id()) && !m.isReply());
            faults.add("some requests for " + member.id(), Effect.DROP, every(dice.between(2, 5), incoming), onset,
                    end);
        }
    }

    /** Requests pile up at the member's monitor, and then race. */
    private void pause(Member member) {
        CompletableFuture<?> start = faults.after(dice.upTo(timeouts(3)));
        CompletableFuture<?> end = anyEnd();
        background.execute(() -> {
            start.join();
            member.withMonitor(() -> {
                trace.add("PAUSED " + member.id());
                end.join();
                trace.add("RESUMED " + member.id());
            });
        });
    }

    /** Draws the kind first, so that rare kinds are hit as often as heartbeats. A delay may span many elections. */
    private void disturbOneMessage() {
        Kind kind = dice.pick(RAFT_MESSAGES);
        boolean isReply = dice.chance(0.5);
        faults.add("one " + kind + (isReply ? " reply" : ""), dice.chance(0.2) ? Effect.DROP : Effect.DELAY,
                nth(dice.between(1, 3), message(m -> m.kind() == kind && m.isReply() == isReply)), onset(),
                dice.chance(0.5) ? anyEnd() : faults.next(nth(dice.between(2, 11), NEW_LEADER), timeouts(80)));
    }

    /** Stops a thread at a call of the log, often until its member has replied to a candidate. */
    private void delayOneThread() {
        List<String> methods = cluster.logMethods();
        List<String> writes = methods.stream().filter(name -> !name.matches("(get|is|contains).*")).toList();
        if (writes.isEmpty()) {
            return;
        }
        String method = dice.pick(dice.chance(0.5) ? writes : methods);
        AtomicReference<String> victim = new AtomicReference<>("");
        Predicate<Event> call = nth(dice.between(1, 3), e -> e instanceof Event.LogCall c && c.method().equals(method));
        Predicate<Event> victimReplies = VOTE_REPLY.and(message(m -> m.from().equals(victim.get())));
        faults.add("one call of " + method, Effect.DELAY,
                call.and(event -> victim.compareAndSet("", ((Event.LogCall) event).member())), onset(),
                dice.chance(0.4) ? anyEnd() : faults.next(victimReplies, timeouts(8)));
    }

    private CompletableFuture<?> anyEnd() {
        return dice.chance(0.2) ? faults.after(dice.upTo(timeouts(3))) : electionStep();
    }

    /** Draws a step of the next election. Half of the time adds a little jitter, to vary the winner of a race. */
    private CompletableFuture<?> electionStep() {
        Predicate<Event> step = dice.pick(List.of(VOTE_REQUEST, VOTE_REPLY, nth(2, VOTE_REPLY), NEW_LEADER));
        CompletableFuture<Boolean> reached = faults.next(step, timeouts(7));
        if (dice.chance(0.5)) {
            return reached;
        }
        Duration jitter = dice.upTo(Duration.ofMillis(dice.chance(0.5) ? 1 : 10));
        return reached.thenCompose(_ -> faults.after(jitter));
    }

    private Duration onset() {
        return dice.upTo(timeouts(1));
    }

    private static Predicate<Event> message(Predicate<Message> matches) {
        return event -> event instanceof Message message && matches.test(message);
    }
}
