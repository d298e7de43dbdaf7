package dev.mure.features;

import java.util.Objects;

/** The version of this release, from the jar's manifest. */
public final class MureVersion {

    /** {@code dev} when not running from the jars. */
    public static final String CURRENT =
            Objects.requireNonNullElse(MureVersion.class.getPackage().getImplementationVersion(), "dev");

    private MureVersion() {}
}
