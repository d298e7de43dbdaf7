package dev.mure.manager.replication.raft.defects;

import dev.mure.manager.replication.raft.RaftMember;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.MemoizedSupplier;

/** Reaches into a member's Ratis by reflection, to start elections and to stall threads at exact points. */
final class Internals {

    private static final Consumer<String> NOTHING = method -> {};

    private Internals() {}

    static RaftServer.Division division(RaftMember member) {
        return (RaftServer.Division) get(get(member, "server"), "division");
    }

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
        RaftLog stalling = proxy(RaftLog.class, division(member).getRaftLog(), stall.at("append"), NOTHING);
        MemoizedSupplier<RaftLog> supplier = MemoizedSupplier.valueOf(() -> stalling);
        RaftLog _ = supplier.get();
        set(get(division(member), "state"), "log", supplier);
        return stall;
    }

    /** Stalls the current election before it calls the given method of the server. */
    static Stall stallElection(RaftMember member, String method) {
        Object reference = get(get(division(member), "role"), "leaderElection");
        Stall stall = new Stall();
        intercept(Objects.requireNonNull(((AtomicReference<?>) reference).get()), "server", stall.at(method), NOTHING);
        return stall;
    }

    /** Stalls the apply thread once it has read the next entry. */
    static Stall stallApply(RaftMember member) {
        Stall stall = new Stall();
        intercept(updater(member), "raftLog", NOTHING, stall.at("get"));
        return stall;
    }

    /** Stalls the apply thread before it loads a received snapshot. */
    static Stall stallBeforeLoad(RaftMember member) {
        Stall stall = new Stall();
        intercept(updater(member), "stateMachine", stall.at("reinitialize"), NOTHING);
        return stall;
    }

    /** Stalls the apply thread after it has loaded a received snapshot, but before Ratis records that. */
    static Stall stallAfterLoad(RaftMember member) {
        Stall stall = new Stall();
        intercept(updater(member), "stateMachine", NOTHING, stall.at("reinitialize"));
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
        set(get(division(member).getRaftLog(), "fileLogWorker"), "stateMachine",
                Proxy.newProxyInstance(StateMachine.class.getClassLoader(), new Class<?>[]{StateMachine.class},
                        (_, method, args) -> method.getName().equals("data") ? slow : method.invoke(real, args)));
        return stall;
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
        return ((Supplier<?>) get(get(division(member), "state"), "stateMachineUpdater")).get();
    }

    private static void intercept(Object owner, String name, Consumer<String> before, Consumer<String> after) {
        set(owner, name, proxy(field(owner, name).getType(), get(owner, name), before, after));
    }

    /** Returns a proxy that passes the name of each method to the two actions. */
    private static <T> T proxy(Class<T> type, Object real, Consumer<String> before, Consumer<String> after) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[]{type}, (_, method, args) -> {
            method.setAccessible(true);
            before.accept(method.getName());
            try {
                return method.invoke(real, args);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            } finally {
                after.accept(method.getName());
            }
        }));
    }

    private static Object get(Object owner, String name) {
        try {
            return Objects.requireNonNull(field(owner, name).get(owner));
        } catch (IllegalAccessException e) {
            throw new LinkageError(name + " is not accessible", e);
        }
    }

    private static void set(Object owner, String name, Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (IllegalAccessException e) {
            throw new LinkageError(name + " is not accessible", e);
        }
    }

    private static Field field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new LinkageError("this version of Ratis is not supported", e);
        }
    }
}
