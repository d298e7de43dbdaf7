package dev.mure.features;

import java.util.Objects;

/**
 * The version of this build, such as {@code 1.2.0} or {@code 1.3.0-SNAPSHOT.2500}. Docker's clients see it, so it is a
 * semantic version, without the tilde of the packages.
 */
public final class MureVersion {

    /** Set by the launcher, because the jars lack a snapshot's number; {@code dev} when not running from the jars. */
    public static final String CURRENT = System.getProperty("mure.build.version",
            Objects.requireNonNullElse(MureVersion.class.getPackage().getImplementationVersion(), "dev"));

    private MureVersion() {}
}
