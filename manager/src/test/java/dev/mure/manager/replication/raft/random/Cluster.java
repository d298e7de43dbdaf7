package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.FillableDisk.Lack;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.Reflection;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.voters.Voter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Starts and stops members, and connects each to the faults and the invariants. Any thread may read the running members;
 * only one at a time may change them.
 */
final class Cluster implements AutoCloseable {

    private final String idPrefix;
    private final Faults faults;
    private final RaftInvariants invariants;
    private final Violations violations;
    private final RoundTrace trace;
    private final FaultyNetwork network;
    private final TestCluster fixture;
    private final MemberDisks disks;
    private final Map<String, Member> running = new ConcurrentSkipListMap<>();
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();
    private final Set<String> logMethods = new ConcurrentSkipListSet<>();
    /** The members whose disk has been full since their start, and that may exit for that. */
    private final Set<Member> filled = ConcurrentHashMap.newKeySet();
    private int createdCount;

    Cluster(Path directory, MemberDisks disks, String idPrefix, Dice dice, Faults faults, RaftInvariants invariants,
            Violations violations,
            RoundTrace trace) {
        this.disks = disks;
        this.idPrefix = idPrefix;
        this.faults = faults;
        this.invariants = invariants;
        this.violations = violations;
        this.trace = trace;
        network = new FaultyNetwork(faults, invariants, trace);
        fixture = new TestCluster(directory, settings -> disks.mount(Scale.settings(settings, dice)), Scale::tune);
        fixture.network().intercept(network);
    }

    List<Member> running() {
        return List.copyOf(running.values());
    }

    /** Returns the member with the highest open term. */
    Optional<Member> leader() {
        return running.values().stream()
                .filter(member -> member.raft().openTerm().isPresent())
                .max(Comparator.comparingLong(member -> member.raft().currentTerm()));
    }

    /** Returns the methods of the log that Ratis has called so far without holding the monitor. */
    List<String> logMethods() {
        return List.copyOf(logMethods);
    }

    /** Returns the number of times that a member's disk was filled. */
    int fullDisks() {
        return filled.size();
    }

    void startFirst() throws Exception {
        instrument(fixture.initialise(nextNodeId()));
    }

    /** Starts a member that waits to be admitted. */
    Voter startJoiner() throws Exception {
        RaftMember joiner = fixture.startJoiner(nextNodeId());
        instrument(joiner);
        return new Voter(joiner.peerId(), fixture.settingsOf(joiner).advertisedAddress());
    }

    void stop(Member member) {
        trace.add("STOP " + member.id());
        running.remove(member.id());
        network.disconnect(member.id());
        fixture.stop(member.raft());
    }

    /** Stops a member, whose log loses everything that was not synced at this moment. */
    void cutPower(Member member) {
        trace.add("POWER CUT " + member.id());
        running.remove(member.id());
        network.disconnect(member.id());
        member.disk().cutPower();
        fixture.stop(member.raft());
    }

    /** Leaves only the given number of blocks or inodes on a member's disk. */
    void fillDisk(Member member, Lack lack, int spare) throws IOException {
        if (filled.add(member)) {
            trace.add("FULL DISK of " + member.id() + ": " + spare + " " + lack + " left");
        }
        disks.of(member.settings()).fill(lack, spare);
    }

    void freeDisk(Member member) throws IOException {
        trace.add("FREED the disk of " + member.id());
        disks.of(member.settings()).free();
    }

    /** Empties a stopped member's record of its applied index, which is never synced. */
    void loseAppliedIndex(Member member) throws IOException {
        trace.add("LOST the applied index of " + member.id());
        Files.write(AppliedIndexFile.path(member.settings()), new byte[0]);
    }

    void restart(Member stopped) throws Exception {
        trace.add("RESTART " + stopped.id());
        Member member = instrument(fixture.restart(stopped.raft()));
        trace.add("RESTARTED " + member.position() + " " + member.configuration());
        invariants.promisesOf(member.id()).onRestarted(member.raft().currentTerm(), member.lastEntry());
        network.connect(member.id());
    }

    /** Allows a member to exit once its removal is committed. */
    void expectRemoval(String id) {
        leaving.add(id);
    }

    /** Stops a removed member, unless it has exited. */
    void discard(String id) {
        for (RaftMember member : List.copyOf(fixture.members())) {
            if (member.peerId().equals(id)) {
                trace.add("DISCARD " + id);
                running.remove(id);
                network.disconnect(id);
                fixture.stop(member);
                fixture.remove(member);
            }
        }
    }

    /** Checks the rules that no message reveals. */
    void checkMembers() {
        learnCommits();
        for (Member member : running.values()) {
            invariants.configurations().check(member);
            if (filled.contains(member)) {
                invariants.configurations().checkStored(member);
            }
            // Ratis asks under the monitor, so a state between two of its steps does not count.
            if (member.isLogDamaged()) {
                member.withMonitor(() -> checkDamage(member));
            }
        }
    }

    private void checkDamage(Member member) {
        if (member.isLogDamaged()) {
            violations.report(Rule.NO_DAMAGED_LOG, member.position());
        }
    }

    private void learnCommits() {
        for (Member member : running.values()) {
            member.lastCommitted()
                    .ifPresent(entry -> invariants.configurations().onCommitted(entry.getTerm(), entry.getIndex()));
        }
    }

    private String nextNodeId() {
        return idPrefix + createdCount++;
    }

    /** Must run before the member receives any message. */
    private Member instrument(RaftMember raft) {
        String id = raft.peerId();
        Promises promises = invariants.promisesOf(id);
        RatisInternals internals = new RatisInternals(raft);
        Member member = new Member(raft, fixture.settingsOf(raft), internals, new LogDisk(id, faults, promises, trace));
        internals.decorateSegmentChannel(member.disk()::attach);
        recordStoredEntries(internals.log(), promises);
        Reflection.beforeLogCalls(raft, method -> {
            // A delay under the monitor lets nothing overtake the thread; Nemesis pauses whole members separately.
            if (!Thread.holdsLock(internals.division())) {
                logMethods.add(method);
                faults.awaitRelease(new Event.LogCall(id, method));
            }
        });
        // The filter runs on the apply thread, so it sees every state.
        var _ = raft.feed().subscribe("invariants", _ -> {
            invariants.state().onApplied(id, raft.feed().applied());
            return false;
        });
        running.put(id, member);
        var _ = raft.fatalError().thenAccept(reason -> onFatalError(member, reason));
        return member;
    }

    /** The entries that a member has read from its files at startup are on its disk. */
    private static void recordStoredEntries(RaftLog log, Promises promises) {
        for (long index = Math.max(0, log.getStartIndex()); index < log.getNextIndex(); index++) {
            TermIndex entry = log.getTermIndex(index);
            if (entry != null) {
                promises.onSynced(entry);
            }
        }
    }

    private void onFatalError(Member member, FatalReason reason) {
        trace.add("EXIT " + member.id() + " " + reason);
        learnCommits();
        running.remove(member.id(), member);
        if (reason.kind() == FatalReason.Kind.LOG_FAILED && (!member.disk().hasPower() || filled.contains(member))) {
            return;
        }
        // A member that has not received the configuration without it only knows that it was told to close.
        boolean closed = reason.kind() == FatalReason.Kind.REMOVED || reason.kind() == FatalReason.Kind.CLOSED;
        if (!closed || !leaving.contains(member.id()) || !invariants.configurations().isExcluded(member.id())) {
            violations.report(Rule.NO_FATAL_ERROR, member.id() + " exited with " + reason);
        }
    }

    @Override
    public void close() {
        fixture.close();
    }
}
