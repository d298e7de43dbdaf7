package dev.mure.spec;

import java.util.Set;

/** Network targets that every engine provides and that are not cluster objects. */
public final class BuiltInNetworks {

    /** The node's own network namespace. */
    public static final String HOST = "host";
    /** A network namespace with only a loopback interface. */
    public static final String NONE = "none";
    /** The engine's default network, which is also used by tasks without any attachment. */
    public static final String BRIDGE = "bridge";

    private static final Set<String> ALL = Set.of(HOST, NONE, BRIDGE);

    private BuiltInNetworks() {}

    public static boolean contains(String target) {
        return ALL.contains(target);
    }
}
