package dev.mure.manager.replication.raft.random;

import static dev.mure.manager.replication.raft.random.Scale.timeouts;

import dev.mure.manager.replication.raft.FillableDisk;
import dev.mure.manager.replication.raft.FillableDisk.Lack;
import dev.mure.manager.replication.raft.MembershipException;
import dev.mure.manager.replication.raft.NotLeaderException;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.voters.Voter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** Restarts, admits and removes members, and fills their disks, while {@link Nemesis} disturbs them. Runs on its own thread. */
final class Operator {

    enum Mode {
        /** Starts new actions. */
        ACTIVE,
        /** Only completes the current action, because the cluster has to recover without help. */
        PAUSED,
        /** Completes the current action, and returns. */
        FINISHING,
        /** Returns as soon as possible. */
        ABORTED
    }

    private interface Change {
        void attemptOn(Member leader)
                throws NotLeaderException, MembershipException, TimeoutException, InterruptedException;
    }

    private interface Action {
        void run() throws Exception;
    }

    private static final int MIN_VOTERS = 3;
    private static final int MAX_VOTERS = 5;
    private static final Duration ATTEMPT_TIMEOUT = timeouts(20);

    private final Cluster cluster;
    private final Faults faults;
    private final Dice dice;
    private final Violations violations;
    private final RoundTrace trace;
    private volatile Mode mode = Mode.PAUSED;
    private int voters;

    Operator(Cluster cluster, Faults faults, Dice dice, Violations violations, RoundTrace trace) {
        this.cluster = cluster;
        this.faults = faults;
        this.dice = dice;
        this.violations = violations;
        this.trace = trace;
    }

    void setMode(Mode mode) {
        this.mode = mode;
    }

    void createCluster() throws Exception {
        cluster.startFirst();
        voters = 1;
        while (voters < MIN_VOTERS && mode != Mode.ABORTED) {
            admit();
        }
    }

    void run() throws Exception {
        // With a member that stays down, no spare vote hides a member that is stuck.
        boolean needsDeadMember = dice.chance(1.0 / 3);
        while (mode == Mode.ACTIVE || mode == Mode.PAUSED) {
            waitUpTo(timeouts(10));
            List<Member> members = cluster.running();
            if (mode != Mode.ACTIVE || members.isEmpty()) {
                continue;
            }
            if (needsDeadMember) {
                cluster.stop(dice.pick(members));
                needsDeadMember = false;
            } else if (FillableDisk.IS_SUPPORTED && dice.chance(0.3)) {
                withFullDisk(dice.pick(members), () -> {});
            } else if (dice.chance(0.5)) {
                restart(dice.pick(members));
            } else if (voters == MIN_VOTERS || (voters < MAX_VOTERS && dice.chance(0.3))) {
                admit();
            } else {
                remove(dice.chance(0.3) ? cluster.leader().orElse(members.getFirst()) : dice.pick(members));
            }
        }
    }

    private void restart(Member member) throws Exception {
        if (dice.chance(0.25)) {
            cluster.stop(member);
        } else {
            cutPower(member);
        }
        startAgain(member);
    }

    private void startAgain(Member member) throws Exception {
        waitUpTo(timeouts(4));
        try {
            cluster.restart(member);
        } catch (RaftStartException e) {
            violations.report(Rule.NO_FATAL_ERROR, member.id() + " can't restart: " + e.getMessage());
        }
    }

    /** Fills a disk during an action and the next elections. Then frees it, and restarts the member, exited or not. */
    private void withFullDisk(Member member, Action action) throws Exception {
        Lack lack = dice.pick(List.of(Lack.values()));
        cluster.fillDisk(member, lack, dice.between(0, 3));
        boolean anotherProgramWrites = dice.chance(0.3);
        try {
            action.run();
        } finally {
            // Each term begins with a new segment and a membership.
            CompletableFuture<Boolean> end =
                    faults.next(Faults.nth(dice.between(1, 3), Event.LeaderReady.class::isInstance), timeouts(40));
            while (!end.isDone() && !member.raft().fatalError().isDone()) {
                waitUpTo(timeouts(2));
                if (anotherProgramWrites) {
                    cluster.fillDisk(member, lack, 0);
                }
            }
            cluster.freeDisk(member);
            // A member that has ignored an error now builds on it.
            waitUpTo(timeouts(6));
            cluster.stop(member);
            startAgain(member);
        }
    }

    /** The disk hangs first, so that there is something to lose. The power fails early if the member still promises. */
    private void cutPower(Member member) throws Exception {
        Duration hang = dice.upTo(timeouts(6));
        faults.add("disk of " + member.id(), Faults.Effect.DELAY, new Event.DiskSync(member.id())::equals,
                Duration.ZERO, faults.after(hang.plus(timeouts(1))));
        faults.next(Faults.nth(dice.between(1, 3), event -> event instanceof Message message && message.isReply()
                && message.from().equals(member.id()) && message.kind() != Message.Kind.HEARTBEAT), hang).join();
        cluster.cutPower(member);
        if (dice.chance(0.5)) {
            cluster.loseAppliedIndex(member);
        }
    }

    private void admit() throws Exception {
        Voter joiner = cluster.startJoiner();
        complete("ADMIT " + joiner.peerId(), leader -> leader.raft().voterChanges().admit(joiner, ATTEMPT_TIMEOUT));
        voters++;
    }

    private void remove(Member member) throws Exception {
        cluster.expectRemoval(member.id());
        complete("REMOVE " + member.id(), leader -> {
            if (leader.id().equals(member.id())) {
                boolean _ = leader.raft().transferLeadership(ATTEMPT_TIMEOUT);
            }
            leader.raft().voterChanges().remove(member.id(), ATTEMPT_TIMEOUT);
        });
        voters--;
        // The removed member may not know yet, and keeps campaigning.
        waitUpTo(timeouts(10));
        cluster.discard(member.id());
    }

    /** Retries a change on each new leader. Sometimes restarts a member in between, also the one that joins or leaves. */
    private void complete(String name, Change change) throws Exception {
        trace.add(name);
        while (mode != Mode.ABORTED) {
            Optional<Member> leader = cluster.leader();
            if (leader.isPresent()) {
                try {
                    attempt(change, leader.get());
                    trace.add("DONE " + name);
                    return;
                } catch (NotLeaderException | MembershipException | TimeoutException e) {
                    trace.add("RETRY " + name + ": " + e.getMessage());
                }
                List<Member> members = cluster.running();
                if (mode == Mode.ACTIVE && !members.isEmpty() && dice.chance(0.1)) {
                    restart(dice.pick(members));
                }
            }
            faults.next(Event.LeaderReady.class::isInstance, timeouts(1)).join();
        }
    }

    private void attempt(Change change, Member leader) throws Exception {
        List<Member> members = cluster.running();
        if (FillableDisk.IS_SUPPORTED && mode == Mode.ACTIVE && !members.isEmpty() && dice.chance(0.3)) {
            withFullDisk(dice.pick(members), () -> change.attemptOn(leader));
        } else {
            change.attemptOn(leader);
        }
    }

    private void waitUpTo(Duration max) {
        faults.after(dice.upTo(max)).join();
    }
}
