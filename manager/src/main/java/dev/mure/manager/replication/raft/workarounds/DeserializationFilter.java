package dev.mure.manager.replication.raft.workarounds;

import java.io.ObjectInputFilter;
import java.util.Set;

/**
 * What Java serialisation may make in a manager's process: Ratis sends the exceptions of its members as serialised objects, and nothing
 * else here uses it. Peers are authenticated, but a manager that somebody has taken over should get no further by it. Lets through
 * exceptions of the JDK's {@code java} packages and of Ratis, and what is in every exception, up to limits far above what they need.
 * What Ratis answers its clients with, of which there are none here, has more in it and is not let through.
 */
public final class DeserializationFilter implements ObjectInputFilter {

    static final long MAX_BYTES = 1 << 20;
    static final long MAX_REFERENCES = 20_000;
    static final long MAX_ARRAY = 10_000;
    static final long MAX_DEPTH = 50;

    /** Parts of {@link Throwable}, and of the exceptions of members. */
    private static final Set<String> PARTS = Set.of("java.lang.StackTraceElement", "java.lang.String",
            "java.lang.Number", "java.lang.Long", "java.lang.Integer", "java.lang.Boolean", "java.lang.Enum",
            "java.util.ArrayList", "java.util.Collections$EmptyList", "java.util.Collections$UnmodifiableList",
            "java.util.Collections$UnmodifiableRandomAccessList", "java.util.Collections$UnmodifiableCollection",
            "java.lang.Object", "java.util.CollSer");

    private DeserializationFilter() {}

    /** A filter for one stream. */
    static ObjectInputFilter filter() {
        return new DeserializationFilter();
    }

    /** Applies to the whole process from now on, unless whoever started it has set {@code jdk.serialFilter}. */
    public static void everywhere() {
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(filter());
        }
    }

    @Override
    public Status checkInput(FilterInfo info) {
        if (info.streamBytes() > MAX_BYTES || info.references() > MAX_REFERENCES || info.depth() > MAX_DEPTH
                || info.arrayLength() > MAX_ARRAY) {
            return Status.REJECTED;
        }
        Class<?> type = info.serialClass();
        if (type == null) {
            return Status.UNDECIDED;
        }
        while (type.isArray()) {
            type = type.getComponentType();
        }
        return type.isPrimitive() || PARTS.contains(type.getName()) || isKnownException(type)
                ? Status.ALLOWED
                : Status.REJECTED;
    }

    private static boolean isKnownException(Class<?> type) {
        return Throwable.class.isAssignableFrom(type)
                && (type.getName().startsWith("java.") || type.getName().startsWith("org.apache.ratis."));
    }
}
