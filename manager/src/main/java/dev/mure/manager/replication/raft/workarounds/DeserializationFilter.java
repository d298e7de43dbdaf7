package dev.mure.manager.replication.raft.workarounds;

import java.io.ObjectInputFilter;
import java.util.Set;

/**
 * Restricts Java deserialization in a manager process. Ratis sends exceptions between members as serialized objects,
 * and nothing else here uses serialization. Peers are authenticated, but a compromised manager should not be able to
 * escalate through it. Allows exceptions from the JDK's {@code java} packages and from Ratis, and the classes that
 * every exception contains, within limits far above what they need. Ratis' replies to its clients, of which there are
 * none here, contain other classes and are rejected.
 */
public final class DeserializationFilter implements ObjectInputFilter {

    static final long MAX_BYTES = 1 << 20;
    static final long MAX_REFERENCES = 20_000;
    static final long MAX_ARRAY_LENGTH = 10_000;
    static final long MAX_DEPTH = 50;

    /** Classes contained in a {@link Throwable} and in the exceptions that members send. */
    private static final Set<String> ALLOWED_CLASSES = Set.of("java.lang.StackTraceElement", "java.lang.String",
            "java.lang.Number", "java.lang.Long", "java.lang.Integer", "java.lang.Boolean", "java.lang.Enum",
            "java.util.ArrayList", "java.util.Collections$EmptyList", "java.util.Collections$UnmodifiableList",
            "java.util.Collections$UnmodifiableRandomAccessList", "java.util.Collections$UnmodifiableCollection",
            "java.lang.Object", "java.util.CollSer");

    private DeserializationFilter() {}

    /** Returns a filter for one stream. */
    static ObjectInputFilter filter() {
        return new DeserializationFilter();
    }

    /** Installs the filter for the whole process, unless {@code jdk.serialFilter} was set at startup. */
    public static void installGlobally() {
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(filter());
        }
    }

    @Override
    public Status checkInput(FilterInfo info) {
        if (info.streamBytes() > MAX_BYTES || info.references() > MAX_REFERENCES || info.depth() > MAX_DEPTH
                || info.arrayLength() > MAX_ARRAY_LENGTH) {
            return Status.REJECTED;
        }
        Class<?> type = info.serialClass();
        if (type == null) {
            return Status.UNDECIDED;
        }
        while (type.isArray()) {
            type = type.getComponentType();
        }
        return type.isPrimitive() || ALLOWED_CLASSES.contains(type.getName()) || isAllowedException(type)
                ? Status.ALLOWED
                : Status.REJECTED;
    }

    private static boolean isAllowedException(Class<?> type) {
        return Throwable.class.isAssignableFrom(type)
                && (type.getName().startsWith("java.") || type.getName().startsWith("org.apache.ratis."));
    }
}
