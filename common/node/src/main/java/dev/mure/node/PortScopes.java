package dev.mure.node;

/** Interprets the address or interface at which a port is published. */
public final class PortScopes {

    /** All IPv4 addresses of a node, and no IPv6 address. */
    public static final String ALL_IPV4 = "0.0.0.0";

    private PortScopes() {}

    /** True if the port is open at every IPv4 address of a node, and so also in the mesh. */
    public static boolean coversIpv4(String scope) {
        return scope.isEmpty() || scope.equals(ALL_IPV4);
    }
}
