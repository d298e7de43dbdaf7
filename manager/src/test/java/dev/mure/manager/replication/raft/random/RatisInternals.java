package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.RaftMember;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.channels.FileChannel;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Instruments one member by reflection. Ratis' own injection points are global, and none lies at the disk. After an
 * upgrade of Ratis, only this class should need changes.
 */
final class RatisInternals {

    private final RaftServer.Division division;
    private final RaftLog log;

    RatisInternals(RaftMember member) {
        division = (RaftServer.Division) read(read(member, "server"), "division");
        log = division.getRaftLog();
    }

    /** Returns the server, whose monitor guards the term, the vote and the role. */
    RaftServer.Division division() {
        return division;
    }

    /** Returns the log without the listener of {@link #beforeLogCalls}. */
    RaftLog log() {
        return log;
    }

    /** Passes the method's name to the listener before each call of the log. */
    void beforeLogCalls(Consumer<String> listener) {
        RaftLog observed = observe(RaftLog.class, log, listener);
        MemoizedSupplier<RaftLog> supplier = MemoizedSupplier.valueOf(() -> observed);
        RaftLog _ = supplier.get(); // Ratis requires an initialized supplier.
        write(read(division, "state"), "log", supplier);
    }

    /**
     * Lets the decorator replace the channel of the open segment before each flush. The log worker buffers entries until
     * then, and calls its state machine first.
     */
    void decorateSegmentChannel(UnaryOperator<FileChannel> decorator) {
        Object worker = read(log, "fileLogWorker");
        StateMachine stateMachine = (StateMachine) read(worker, "stateMachine");
        StateMachine.DataApi data = observe(StateMachine.DataApi.class, stateMachine.data(), method -> {
            if (method.equals("flush")) {
                Object buffered = read(read(worker, "out"), "out");
                write(buffered, "fileChannel", decorator.apply((FileChannel) read(buffered, "fileChannel")));
            }
        });
        write(worker, "stateMachine", new BaseStateMachine() {
            @Override
            public DataApi data() {
                return data;
            }

            @Override
            public EventApi event() {
                return stateMachine.event();
            }
        });
    }

    private static <T> T observe(Class<T> type, T target, Consumer<String> beforeCall) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[]{type}, (_, method, args) -> {
            beforeCall.accept(method.getName());
            try {
                method.setAccessible(true); // RaftLog inherits from a package-private interface.
                return method.invoke(target, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private static Object read(Object owner, String name) {
        try {
            return field(owner, name).get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("can't read the field " + name, e);
        }
    }

    private static void write(Object owner, String name, Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("can't write the field " + name, e);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
