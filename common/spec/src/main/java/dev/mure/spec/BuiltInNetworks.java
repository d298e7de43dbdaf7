package dev.mure.spec;

import java.util.Set;

/** Network targets that every engine has and that are no objects of the cluster. */
public final class BuiltInNetworks {

    /** The node's own network namespace. */
    public static final String HOST = "host";
    /** A network namespace with nothing but loopback. */
    public static final String NONE = "none";
    /** The engine's default network, which tasks without any attachment are in too. */
    public static final String BRIDGE = "bridge";

    private static final Set<String> ALL = Set.of(HOST, NONE, BRIDGE);

    private BuiltInNetworks() {}

    public static boolean contains(String target) {
        return ALL.contains(target);
    }
}
