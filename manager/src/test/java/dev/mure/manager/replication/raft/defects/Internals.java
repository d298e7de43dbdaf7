package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.Reflection.beforeLogCalls;
import static dev.mure.manager.replication.raft.Reflection.division;
import static dev.mure.manager.replication.raft.Reflection.observeField;
import static dev.mure.manager.replication.raft.Reflection.read;
import static dev.mure.manager.replication.raft.Reflection.write;

import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.TimeDuration;

/** Reaches into a member's Ratis by reflection, to start elections and to stall threads at exact points. */
final class Internals {

    private Internals() {}

    /** Does what the election timer does. */
    static void startPreVote(RaftMember member) {
        changeToCandidate(member, false);
    }

    /** Starts an election in the next term, as a transfer of leadership does. */
    static void startElection(RaftMember member) {
        changeToCandidate(member, true);
    }

    /** Stalls a follower's next append between the checks and the log. */
    static Stall stallAppend(RaftMember member) {
        Stall stall = new Stall();
        beforeLogCalls(member, stall.at("append"));
        return stall;
    }

    /** Stalls the current election before it calls the given method of the server. */
    static Stall stallElection(RaftMember member, String method) {
        Object reference = read(read(division(member), "role"), "leaderElection");
        Stall stall = new Stall();
        observeField(Objects.requireNonNull(((AtomicReference<?>) reference).get()), "server", stall.at(method),
                _ -> {});
        return stall;
    }

    /** Stalls the apply thread once it has read the next entry. */
    static Stall stallApply(RaftMember member) {
        Stall stall = new Stall();
        observeField(updater(member), "raftLog", _ -> {}, stall.at("get"));
        return stall;
    }

    /** Stalls the apply thread before it loads a received snapshot. */
    static Stall stallBeforeLoad(RaftMember member) {
        Stall stall = new Stall();
        observeField(updater(member), "stateMachine", stall.at("reinitialize"), _ -> {});
        return stall;
    }

    /** Stalls the apply thread after it has loaded a received snapshot, but before Ratis records that. */
    static Stall stallAfterLoad(RaftMember member) {
        Stall stall = new Stall();
        observeField(updater(member), "stateMachine", _ -> {}, stall.at("reinitialize"));
        return stall;
    }

    /**
     * Stalls the log writer before its next sync.
     *
     * @param truncation ends the truncations of the log
     */
    static Stall stallSync(RaftMember member, CompletableFuture<Void> truncation) {
        Stall stall = new Stall();
        // The writer tells the state machine of each sync and truncation, and waits for it.
        StateMachine.DataApi slow = new StateMachine.DataApi() {
            @Override
            public CompletableFuture<Void> flush(long index) {
                stall.pass();
                return CompletableFuture.completedFuture(null);
            }

            @Override
            public CompletableFuture<Void> truncate(long index) {
                return truncation;
            }
        };
        StateMachine real = division(member).getStateMachine();
        write(read(division(member).getRaftLog(), "fileLogWorker"), "stateMachine",
                Proxy.newProxyInstance(StateMachine.class.getClassLoader(), new Class<?>[]{StateMachine.class},
                        (_, method, args) -> method.getName().equals("data") ? slow : method.invoke(real, args)));
        return stall;
    }

    static void awaitApplyThreadIsAskedToStop(RaftMember member) {
        AtomicReference<?> stopIndex = (AtomicReference<?>) read(updater(member), "stopIndex");
        TestCluster.awaitTrue("the apply thread is asked to stop", () -> stopIndex.get() != null);
    }

    /** Makes every joiner count as unresponsive for the rest of the leader's term. */
    static void failJoins(RaftMember leader) {
        Object reference = read(read(division(leader), "role"), "leaderState");
        write(Objects.requireNonNull(((AtomicReference<?>) reference).get()), "stagingTimeout", TimeDuration.ZERO);
    }

    private static void changeToCandidate(RaftMember member, boolean skipPreVote) {
        RaftServer.Division division = division(member);
        try {
            Method method = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
            method.setAccessible(true);
            synchronized (division) {
                if (division.getInfo().isFollower()) {
                    method.invoke(division, skipPreVote);
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Ratis is not supported", e);
        }
    }

    private static Object updater(RaftMember member) {
        return ((Supplier<?>) read(read(division(member), "state"), "stateMachineUpdater")).get();
    }
}
