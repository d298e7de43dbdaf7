package dev.mure.manager.planning;

import java.util.Comparator;

/** The key of the leader's timer table: identifies an object that is to be reconciled again at a set time. */
public record TimerKey(Kind kind, String id) implements Comparable<TimerKey> {

    private static final Comparator<TimerKey> ORDER = Comparator.comparing(TimerKey::kind).thenComparing(TimerKey::id);

    /** The type of object that the id refers to. */
    public enum Kind {
        NODE, SERVICE, TASK, OBJECT, SESSION
    }

    public static TimerKey node(String id) {
        return new TimerKey(Kind.NODE, id);
    }

    /** Returns the key of a node's session. Unlike that of the node, it does not include the node's tasks. */
    public static TimerKey session(String nodeId) {
        return new TimerKey(Kind.SESSION, nodeId);
    }

    public static TimerKey service(String id) {
        return new TimerKey(Kind.SERVICE, id);
    }

    public static TimerKey task(String id) {
        return new TimerKey(Kind.TASK, id);
    }

    public static TimerKey object(String id) {
        return new TimerKey(Kind.OBJECT, id);
    }

    @Override
    public int compareTo(TimerKey other) {
        return ORDER.compare(this, other);
    }
}
