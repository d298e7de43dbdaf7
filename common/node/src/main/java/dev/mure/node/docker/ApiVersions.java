package dev.mure.node.docker;

/** The versions of Docker's API that managers serve. */
public final class ApiVersions {

    public static final int OLDEST_MINOR = 24;
    public static final int NEWEST_MINOR = 57;
    public static final String NEWEST = "1." + NEWEST_MINOR;

    private ApiVersions() {}
}
