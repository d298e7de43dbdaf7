package dev.mure.spec;

/** Network targets that every engine has and that are no objects of the cluster. */
public final class BuiltInNetworks {

    /** The node's own network namespace. */
    public static final String HOST = "host";

    private BuiltInNetworks() {}
}
