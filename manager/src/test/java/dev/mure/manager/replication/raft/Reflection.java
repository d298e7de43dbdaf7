package dev.mure.manager.replication.raft;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.MemoizedSupplier;

/** Reads and replaces the private fields of one member's Ratis, whose own injection points are global. */
public final class Reflection {

    private Reflection() {}

    /** Returns the server, whose monitor guards the term, the vote and the role. */
    public static RaftServer.Division division(RaftMember member) {
        return (RaftServer.Division) read(read(member, "server"), "division");
    }

    /** Passes the method's name to the listener before each call of the member's log. */
    public static void beforeLogCalls(RaftMember member, Consumer<String> listener) {
        RaftLog observed = observe(RaftLog.class, division(member).getRaftLog(), listener, _ -> {});
        MemoizedSupplier<RaftLog> supplier = MemoizedSupplier.valueOf(() -> observed);
        RaftLog _ = supplier.get(); // Ratis requires an initialized supplier.
        write(read(division(member), "state"), "log", supplier);
    }

    /** Replaces the value of a field with a proxy, as {@link #observe} creates it. */
    public static void observeField(Object owner, String name, Consumer<String> before, Consumer<String> after) {
        write(owner, name, observe(field(owner, name).getType(), read(owner, name), before, after));
    }

    /** Returns a proxy that passes the method's name to the listeners, before and after each call. */
    public static <T> T observe(Class<T> type, Object target, Consumer<String> before, Consumer<String> after) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[]{type}, (_, method, args) -> {
            method.setAccessible(true); // Some of the interfaces are package-private.
            before.accept(method.getName());
            try {
                return method.invoke(target, args);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            } finally {
                after.accept(method.getName());
            }
        }));
    }

    public static Object read(Object owner, String name) {
        try {
            return Objects.requireNonNull(field(owner, name).get(owner));
        } catch (IllegalAccessException e) {
            throw new LinkageError("can't read the field " + name, e);
        }
    }

    public static void write(Object owner, String name, Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (IllegalAccessException e) {
            throw new LinkageError("can't write the field " + name, e);
        }
    }

    private static Field field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new LinkageError("this version of Ratis has no field " + name, e);
        }
    }
}
