package dev.mure.features;

/**
 * Numbers the feature sets of releases. Each level includes all earlier levels, and a release that adds a feature
 * increments the level by one.
 */
public final class FeatureLevel {

    /** The level of the first releases, which do not report one. */
    public static final int FIRST = 1;

    /** The level of the previous release: the oldest that works beside this one. Every cluster is raised to it. */
    public static final int MINIMUM = 21;

    /** The level of this release. */
    public static final int CURRENT = 22;

    private FeatureLevel() {}

    /**
     * Returns the effective level of a peer.
     *
     * @param reported the level that the peer reported; 0 if it reported none
     */
    public static int of(int reported) {
        return Math.max(FIRST, reported);
    }
}
